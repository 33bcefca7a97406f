# docker build -f docs/deploy/Dockerfile -t leasehold .
FROM rust:1-slim-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --release --locked --package leasehold --bin leasehold --no-default-features --features cli

FROM debian:bookworm-slim
COPY --from=build /source/target/release/leasehold /usr/local/bin/
USER 1000:1000
EXPOSE 7000/udp 8000/tcp
ENTRYPOINT ["leasehold"]
CMD ["node", "--config", "/etc/leasehold/leasehold.toml"]

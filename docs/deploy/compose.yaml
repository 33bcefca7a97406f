# Three servers on one machine, with the directories 0, 1 and 2 from docs/operate.md.
x-server: &server
  image: leasehold
  # Docker ignores the exit code, so it keeps restarting even a server that needs an operator. `on-failure`
  # would leave the servers down after a reboot.
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]

services:
  server-0:
    <<: *server
    volumes: ["./0:/etc/leasehold:ro", "./data-0:/var/lib/leasehold"]
    networks: {cluster: {ipv4_address: 10.0.0.1}}
  server-1:
    <<: *server
    volumes: ["./1:/etc/leasehold:ro", "./data-1:/var/lib/leasehold"]
    networks: {cluster: {ipv4_address: 10.0.0.2}}
  server-2:
    <<: *server
    volumes: ["./2:/etc/leasehold:ro", "./data-2:/var/lib/leasehold"]
    networks: {cluster: {ipv4_address: 10.0.0.3}}

networks:
  cluster:
    ipam:
      config: [{subnet: 10.0.0.0/24, gateway: 10.0.0.254}]

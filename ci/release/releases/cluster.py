"""Servers with keys on loopback, each of which can be run by another release's program."""

import json
import random
import socket
import subprocess
import time

FOUNDERS = 3
TIMEOUT_S = 60


def wait_for(what, look):
    """Polls until `look` returns something."""
    deadline = time.monotonic() + TIMEOUT_S
    while not (found := look()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"never: {what}")
        time.sleep(0.02)
    return found


def free_ports(count):
    """Below the kernel's ephemeral range, so that no other socket gets one while its server is down."""

    def is_free(port):
        with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.socket() as tcp:
            try:
                udp.bind(("127.0.0.1", port))
                tcp.bind(("127.0.0.1", port))
            except OSError:
                return False
        return True

    ports = filter(is_free, random.sample(range(10_240, 32_768), 1_000))
    return [next(ports) for _ in range(count)]


class Cluster:
    """Three founders, and the files of a fourth server that may join. As a context, it leaves no process behind."""

    def __init__(self, program, directory, settings):
        self.program, self.directory, self.processes = program, directory, {}
        ports = free_ports(2 * (FOUNDERS + 1))
        addresses, self.redis_ports = [f"127.0.0.1:{port}" for port in ports[::2]], ports[1::2]
        self.run("keygen", "--secret", "cluster.secret")
        *keys, client = (self.run("keygen", f"{name}.key").strip() for name in [*range(FOUNDERS + 1), "client"])

        def shared(count):
            return (
                f"founders = {FOUNDERS}\nservers = {json.dumps(addresses[:count])}\n"
                f'server_keys = {json.dumps(keys[:count])}\nsecret = "cluster.secret"\n'
                f'clients = [{{ name = "client", key = "{client}", role = "operator" }}]\n'
            )

        for server, port in enumerate(self.redis_ports):
            own = f'server = {server}\ndata = "{server}"\nkey = "{server}.key"\nredis = "127.0.0.1:{port}"\n'
            (directory / f"{server}.toml").write_text(own + settings(server) + shared(max(FOUNDERS, server + 1)))
        groups = "".join(line for line in settings(0).splitlines(keepends=True) if line.startswith("groups"))
        (directory / "client.toml").write_text(f'key = "client.key"\n{groups}' + shared(FOUNDERS + 1))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def attempt(self, *words, program=None):
        command = [program or self.program, *map(str, words)]
        return subprocess.run(command, cwd=self.directory, capture_output=True, text=True, stdin=subprocess.DEVNULL)

    def run(self, *words, program=None):
        ended = self.attempt(*words, program=program)
        if ended.returncode != 0:
            raise RuntimeError(f"{words}: exit code {ended.returncode}: {ended.stderr}")
        return ended.stdout

    def ask(self, command, *words, program=None):
        """Runs a client's command."""
        return self.run(command, "--config", "client.toml", "--timeout-ms", TIMEOUT_S * 1000, *words, program=program)

    def found(self, servers):
        for server in servers:
            self.run("init", "--config", f"{server}.toml")
            self.start(server, self.program)

    def start(self, server, program):
        command = [program, "node", "--until-stdin-closes", "--config", f"{server}.toml"]
        with open(self.directory / f"{server}.out", "a") as log:
            self.processes[server] = subprocess.Popen(command, cwd=self.directory, stdin=subprocess.PIPE, stderr=log)

    def stop(self, server):
        """As systemd does."""
        self.processes[server].terminate()
        code = self.processes[server].wait(TIMEOUT_S)
        del self.processes[server]
        if code != 0:
            raise RuntimeError(f"server {server} ended with {code}")

    def await_well(self, program=None):
        def is_well():
            for server, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"server {server} ended with {process.returncode}")
            return self.attempt("status", "--config", "client.toml", program=program).stdout.startswith("all well")

        wait_for("all is well", is_well)

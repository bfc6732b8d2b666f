# SPDX-License-Identifier: Apache-2.0
"""AMQP 0-9-1, as in RabbitMQ: durable queues, confirmed publishes, acknowledged deliveries.

A delivery that is not acknowledged comes back when its connection ends: until then nothing was
taken. A publish that is refused (basic.nack) may be in the queue.
"""

import socket
import time
from typing import Any

import amqp
from amqp.exceptions import AMQPError, MessageNacked, NotFound

from attempt import Client, Failed, Indeterminate, Message, Missing

HEARTBEAT_S = 5
# A queue is empty when nothing came for so long: the server gives a lost connection up after two
# heartbeats, and only then requeues what was delivered there.
QUIET_S = 2 * HEARTBEAT_S + 2


class Node:
    """A connection with its only channel."""

    def __init__(self, client: Client, where: Message, deadline: float) -> None:
        options, tls = client.options, client.tls
        self.deadline = deadline
        self.objects = client.objects
        self.queues: set[str] = set()
        self.arguments = {"x-queue-type": "quorum"} if options["queue_type"] == "quorum" else {}
        self.closed = False
        secure: Any = False
        if tls:
            import ssl

            secure = {"cert_reqs": ssl.CERT_REQUIRED, "server_hostname": tls.name(where),
                      "ca_certs": tls.ca, "certfile": tls.cert, "keyfile": tls.key}
        self.connection = amqp.Connection(
            f"{where['host']}:{where['port']}", options["user"], str(options["password"]),
            virtual_host=options["vhost"], ssl=secure, heartbeat=HEARTBEAT_S,
            connect_timeout=self.left(), read_timeout=self.left(), write_timeout=self.left())
        try:
            self.connection.connect()
            self.channel = self.connection.channel()
        except (OSError, AMQPError) as error:
            raise self.failure(error) from error

    def left(self) -> float:
        return max(self.deadline - time.monotonic(), 0.001)

    def close(self) -> None:
        self.closed = True
        self.connection.collect()

    def failure(self, error: Exception) -> Failed:
        self.close()
        return (Missing if isinstance(error, NotFound) else Failed)(type(error).__name__)

    def lives(self) -> bool:
        """Reads what the server said meanwhile, its goodbye among it."""
        try:
            while not self.closed:  # amqp would connect again
                self.connection.drain_events(timeout=0.001)
            return False
        except socket.timeout:
            return True
        except (OSError, AMQPError):
            return False

    def ask(self, method: str, *args: Any, **options: Any) -> Any:
        with self.connection.transport.having_timeout(self.left()):
            return getattr(self.channel, method)(*args, **options)

    def declare(self, queue: str) -> None:
        try:
            if queue not in self.queues:
                self.ask("queue_declare", queue, durable=True, auto_delete=False,
                         passive=not self.objects.may_create(queue), arguments=self.arguments)
                self.queues.add(queue)
                self.objects.add(queue)
        except (OSError, AMQPError) as error:
            raise self.failure(error) from error

    def publish(self, queue: str, value: int) -> None:
        self.declare(queue)
        try:
            self.ask("basic_publish_confirm", amqp.Message(str(value), delivery_mode=2),
                     routing_key=queue, mandatory=True, timeout=self.left())
        except (OSError, AMQPError, MessageNacked) as error:
            self.close()
            raise Indeterminate(type(error).__name__) from error

    def get(self, queue: str) -> Any:
        """Returns the next message, or None. It comes back unless it is acknowledged."""
        self.declare(queue)
        try:
            return self.ask("basic_get", queue)
        except (OSError, AMQPError) as error:
            raise self.failure(error) from error

    def acknowledge(self, messages: list[Any], only: bool) -> None:
        """If this is lost, they come again. Without 'only', it covers all earlier deliveries."""
        try:
            for message in messages if only else messages[-1:]:
                self.ask("basic_ack", message.delivery_tag, multiple=not only)
        except (OSError, AMQPError):
            self.close()


class Drain:
    """What a queue has given at all nodes, which may disagree. Kept until nothing more comes."""

    def __init__(self) -> None:
        self.taken: dict[Node, list[Any]] = {}
        self.quiet_since = time.monotonic()


class Protocol(Client):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.connections: dict[str, Node] = {}
        self.drains: dict[str, Drain] = {}

    def reach(self, where: Message, deadline: float) -> Node:
        node = self.connections.pop(where["node"], None)
        if node and not node.lives():
            node.close()
            node = None
        node = self.connections[where["node"]] = node or Node(self, where, deadline)
        node.deadline = self.deadline
        return node

    def acknowledge(self, node: Node, messages: list[Any]) -> None:
        """What a failed drain has taken on the same channel must be able to come back."""
        node.acknowledge(messages, only=any(node in drain.taken for drain in self.drains.values()))

    def drain(self, queue: str) -> list[int]:
        """A majority knows all that a quorum queue holds; a classic one needs every node."""
        drain, missing = self.drains.setdefault(queue, Drain()), 0
        servers = [where for where in self.nodes if where["port"] == self.request["port"]
                   or where.get("role") == self.request.get("role")]
        for where in servers:
            try:
                node = self.reach(where, time.monotonic() + self.left() / len(servers))
            except Failed:
                missing += 1
                if self.options["queue_type"] != "quorum" or 2 * missing >= len(servers):
                    raise
                continue
            while message := node.get(queue):
                drain.taken.setdefault(node, []).append(message)
                drain.quiet_since = time.monotonic()
                if self.left() < 1:  # the next attempt goes on
                    raise Failed("more_may_come")
        if time.monotonic() - drain.quiet_since < QUIET_S:
            time.sleep(min(1, self.left()))
            raise Failed("more_may_come")
        del self.drains[queue]
        for node, messages in drain.taken.items():
            self.acknowledge(node, messages)
        return [int(message.body) for messages in drain.taken.values() for message in messages]

    def attempt(self, function: str, args: Message) -> Message:
        if function == "drain":
            return {"value": self.drain(str(args["key"]))}
        node = self.reach(self.request, self.deadline)
        if function == "enqueue":
            node.publish(str(args["key"]), args["value"])
        elif function == "dequeue":
            if not (message := node.get(str(args["key"]))):
                return {"value": None}
            self.acknowledge(node, [message])
            return {"value": int(message.body)}
        return {}

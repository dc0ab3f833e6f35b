"""Writes one invoice for each order. MISTAKE plants one of the mistakes that README.md describes."""

import json
import logging
import os
import signal
import threading
import time
import uuid
from dataclasses import dataclass

import psycopg
from confluent_kafka import Consumer, KafkaError, KafkaException

BROKERS = os.environ.get("KAFKA_BOOTSTRAP_SERVERS", "localhost:9092")
DATABASE_URL = os.environ.get("DATABASE_URL", "postgresql://localhost:5432/invoices")
MISTAKE = os.environ.get("MISTAKE")
# After these errors, librdkafka may never fetch a partition again (its issue 5586). A restart helps.
NEEDS_RESTART = (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE)

log = logging.getLogger("invoices")


@dataclass(frozen=True)
class Order:
    order_id: int
    customer: str
    cents: int


class Invoices:
    """The table of invoices, over a connection that is opened again when it breaks."""

    def __init__(self):
        self._connection = None

    def write(self, order: Order) -> None:
        while True:
            try:
                if self._connection is None or self._connection.closed:
                    self._connection = psycopg.connect(DATABASE_URL, autocommit=True, connect_timeout=5)
                return self._insert(order)
            except psycopg.OperationalError as error:
                log.warning("trying order %s again: %s", order.order_id, error)
                time.sleep(0.2)

    def _insert(self, order: Order) -> None:
        if MISTAKE == "check-then-insert":
            if self._connection.execute("SELECT 1 FROM invoices WHERE order_id = %s", [order.order_id]).fetchone():
                return
            invoice_id = uuid.uuid4()
        else:
            # Kafka may deliver an order again, also to two instances at once. Both compute the same key.
            invoice_id = uuid.uuid5(uuid.NAMESPACE_URL, f"urn:order:{order.order_id}")
        self._connection.execute(
            "INSERT INTO invoices (id, order_id, customer, cents) VALUES (%s, %s, %s, %s) ON CONFLICT (id) DO NOTHING",
            [invoice_id, order.order_id, order.customer, order.cents],
        )


def commit(consumer: Consumer, message) -> None:
    try:
        consumer.commit(message, asynchronous=False)
    except KafkaException as error:
        # The next owner of the partition reads the order again, which does no harm.
        log.warning("offset %s was not committed: %s", message.offset(), error)


def main() -> None:
    logging.basicConfig(level=logging.INFO)
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())

    invoices = Invoices()
    consumer = Consumer(
        {
            "bootstrap.servers": BROKERS,
            "group.id": "invoices",
            "group.protocol": "consumer",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["orders"])
    try:
        while not stopping.is_set():
            message = consumer.poll(0.2)
            if message is None:
                continue
            if message.error():
                if message.error().code() in NEEDS_RESTART:
                    raise KafkaException(message.error())
                log.warning("%s", message.error())
                continue
            order = Order(**json.loads(message.value()))
            if MISTAKE == "commit-before-write":
                commit(consumer, message)
                invoices.write(order)
            else:
                invoices.write(order)
                commit(consumer, message)
    finally:
        consumer.close()


if __name__ == "__main__":
    main()

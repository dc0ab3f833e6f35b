"""Accepts each order once, and announces it through an outbox. MISTAKE plants the mistake that README.md describes."""

import contextlib
import json
import os
import signal
import threading
import uuid

import psycopg
from confluent_kafka import Consumer, KafkaError, KafkaException

MISTAKE = os.environ.get("MISTAKE")
# After these errors, librdkafka may never fetch a partition again (its issue 5586). A restart helps.
NEEDS_RESTART = (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE)


def accept(database: psycopg.Connection, order: dict) -> None:
    # Without the transaction, each statement commits by itself.
    with contextlib.nullcontext() if MISTAKE == "two-transactions" else database.transaction():
        inserted = database.execute(
            "INSERT INTO orders VALUES (%(order_id)s, %(customer)s, %(cents)s) ON CONFLICT DO NOTHING", order
        )
        if inserted.rowcount == 0:
            # Kafka has delivered the order again.
            return
        database.execute(
            "INSERT INTO outbox VALUES (%s, 'order', %s, 'OrderAccepted', %s)",
            [uuid.uuid4(), str(order["order_id"]), json.dumps(order)],
        )


def main() -> None:
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())

    # An error of the database ends the process, and its supervisor starts it again.
    database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BROKERS"],
            "group.id": "orders",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["orders"])
    with contextlib.closing(consumer):
        while not stopping.is_set():
            message = consumer.poll(0.2)
            if message is None:
                continue
            if message.error():
                if message.error().code() in NEEDS_RESTART:
                    raise KafkaException(message.error())
                continue
            accept(database, json.loads(message.value()))
            # After a failed commit, the next owner of the partition reads the order again, which does no harm.
            with contextlib.suppress(KafkaException):
                consumer.commit(message, asynchronous=False)


if __name__ == "__main__":
    main()

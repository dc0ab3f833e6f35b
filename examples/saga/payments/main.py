"""Charges each order of `order-placed`, and reports that to `order-paid`. MISTAKE plants the mistake of README.md."""

import json
import logging
import os

import psycopg
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

BROKERS = os.environ["KAFKA_BROKERS"]
DATABASE_URL = os.environ["DATABASE_URL"]
MISTAKE = os.environ.get("MISTAKE")
# After these errors, librdkafka may never fetch a partition again (its issue 5586). A restart helps.
NEEDS_RESTART = (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE)

log = logging.getLogger("payments")


def charge(database: psycopg.Connection, order: dict) -> bool:
    """Returns False if the order was paid before."""
    sql = "INSERT INTO payments VALUES (%s, %s) ON CONFLICT DO NOTHING"
    return database.execute(sql, [order["orderId"], order["cents"]]).rowcount == 1


def send(producer: Producer, key: bytes, order: dict) -> None:
    errors = []
    producer.produce("order-paid", json.dumps(order), key, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if errors[0] is not None:
        raise KafkaException(errors[0])


def main() -> None:
    """An error ends the process. Its successor begins at the last committed offset."""
    database = psycopg.connect(DATABASE_URL, autocommit=True)
    producer = Producer({"bootstrap.servers": BROKERS})
    consumer = Consumer(
        {
            "bootstrap.servers": BROKERS,
            "group.id": "payments",
            "group.protocol": "consumer",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "allow.auto.create.topics": True,
        }
    )
    consumer.subscribe(["order-placed"])
    while True:
        message = consumer.poll(0.2)
        if message is None:
            continue
        if message.error():
            if message.error().code() in NEEDS_RESTART:
                raise KafkaException(message.error())
            log.warning("%s", message.error())
            continue
        order = json.loads(message.value())
        is_new = charge(database, order)
        # A payment that is there already does not show that its record was sent.
        if is_new or MISTAKE != "skip-when-paid":
            send(producer, message.key(), order)
        try:
            consumer.commit(message, asynchronous=False)
        except KafkaException as error:
            log.warning("offset %s was not committed: %s", message.offset(), error)


if __name__ == "__main__":
    main()

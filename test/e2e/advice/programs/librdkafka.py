# Copies orders to shipments with confluent-kafka, which contains the librdkafka of the same version.
import os, time
from confluent_kafka import Consumer, Producer


def config(*settings):
    return {'bootstrap.servers': os.environ['KAFKA_BROKERS'], **dict(setting.split('=') for setting in settings)}


producer = Producer(config())
consumer = Consumer(config('group.id=shipping', 'auto.commit.interval.ms=200', 'enable.auto.offset.store=false'))


def ship(message):
    errors = []
    producer.produce('shipments', message.value(), on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    return not any(errors)


consumer.subscribe(['orders'])
while True:
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    while not ship(message):
        time.sleep(0.5)
    consumer.store_offsets(message)

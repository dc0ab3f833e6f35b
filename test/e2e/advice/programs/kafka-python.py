# Copies orders to shipments with kafka-python.
import os
from kafka import KafkaConsumer, KafkaProducer

brokers = os.environ['KAFKA_BROKERS'].split(',')
producer = KafkaProducer(bootstrap_servers=brokers)
consumer = KafkaConsumer('orders', bootstrap_servers=brokers, group_id='shipping', enable_auto_commit=False)
for message in consumer:
    producer.send('shipments', message.value).get()
    consumer.commit()

# Copies orders to shipments with aiokafka.
import asyncio, os
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer


async def main():
    brokers = os.environ['KAFKA_BROKERS']
    producer = AIOKafkaProducer(bootstrap_servers=brokers)
    consumer = AIOKafkaConsumer('orders', bootstrap_servers=brokers, group_id='shipping', enable_auto_commit=False)
    async with producer, consumer:
        async for message in consumer:
            await producer.send_and_wait('shipments', message.value)
            await consumer.commit()


asyncio.run(main())

# Posts each order to a carrier with FastStream.
import asyncio, json, os, urllib.request
from faststream import AckPolicy, FastStream
from faststream.kafka import KafkaBroker

broker = KafkaBroker(os.environ['KAFKA_BROKERS'].split(','))


@broker.subscriber('orders', group_id='shipping', auto_commit_interval_ms=200)
async def ship(order: dict):
    await asyncio.sleep(0.05)
    urllib.request.urlopen('http://carrier.test/shipments', json.dumps(order).encode()).close()


asyncio.run(FastStream(broker).run())

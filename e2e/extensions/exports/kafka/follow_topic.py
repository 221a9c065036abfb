"""Prints the values of a topic's first partition until it is killed. Arguments: CLIENT BROKER TOPIC default|committed."""
import asyncio
import sys

client, broker, topic, mode = sys.argv[1:]
isolation = {"isolation_level": "read_committed"} if mode == "committed" else {}


def kafka_python():
    from kafka import KafkaConsumer

    for record in KafkaConsumer(topic, bootstrap_servers=broker, auto_offset_reset="earliest", **isolation):
        print(record.value.decode(), flush=True)


async def aiokafka():
    from aiokafka import AIOKafkaConsumer

    async with AIOKafkaConsumer(topic, bootstrap_servers=broker, auto_offset_reset="earliest", **isolation) as consumer:
        async for record in consumer:
            print(record.value.decode(), flush=True)


def confluent_kafka():
    from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

    config = {"bootstrap.servers": broker, "group.id": f"{client}-{mode}"}
    if mode == "committed":
        config["isolation.level"] = "read_committed"
    consumer = Consumer(config)
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while True:
        print(consumer.poll().value().decode(), flush=True)


clients = {"kafka-python": kafka_python, "aiokafka": lambda: asyncio.run(aiokafka()), "confluent-kafka": confluent_kafka}
clients[client]()

/** Writes a bill for each order, as a NestJS microservice. */
import 'reflect-metadata'
import { Controller, Module, type OnApplicationShutdown } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { Ctx, EventPattern, KafkaContext, type MicroserviceOptions, Payload, Transport } from '@nestjs/microservices'
import { closeDatabase, writeBill, type Order } from './bills.ts'

@Controller()
class Orders implements OnApplicationShutdown {
  @EventPattern('orders')
  async bill(@Payload() order: Order, @Ctx() context: KafkaContext): Promise<void> {
    const topic = context.getTopic()
    const partition = context.getPartition()
    const next = String(BigInt(context.getMessage().offset) + 1n)
    await context.getConsumer().commitOffsets([{ topic, partition, offset: next }])
    await writeBill(order)
  }

  onApplicationShutdown(): Promise<void> {
    return closeDatabase()
  }
}

@Module({ controllers: [Orders] })
class App {}

const app = await NestFactory.createMicroservice<MicroserviceOptions>(App, {
  transport: Transport.KAFKA,
  options: {
    client: { clientId: 'billing', brokers: (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(',') },
    consumer: { groupId: 'billing' },
    subscribe: { fromBeginning: true },
    run: { autoCommit: false },
  },
})
app.enableShutdownHooks()
await app.listen()

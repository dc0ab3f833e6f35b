/** A consumer that bills each order, tested against crashes and other faults: `npx trial run`. */
import { defineConfig, defineWorkload } from 'kafka-trial'

export default defineConfig({
  workloads: [
    defineWorkload({
      name: 'billing',
      topics: [{ name: 'orders', partitions: 2 }],
      clients: {
        // Called again after each crash of its machine.
        async billing(context) {
          const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
          consumer.subscribe(['orders'])
          while (!context.isStopping) {
            const records = await consumer.poll(100)
            await context.transaction(tx => {
              for (const { topic, partition, offset } of records) tx.put(`${topic}-${partition}/${offset}`, 'billed')
            })
            await consumer.commit()
          }
          await consumer.shutDown()
        },
      },
      // Called once, when everything has healed and every partition was read.
      *check({ log, database }) {
        for (const [partition, records] of Object.entries(log)) {
          for (const { offset, value, record } of records) {
            if (!database.has(`${partition}/${offset}`))
              yield { anomaly: 'never-billed', title: `${value} was never billed.`, records: [record] }
          }
        }
      },
    }),
  ],
})

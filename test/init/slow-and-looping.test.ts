/** Tests `trial init` with services whose work does not end with one quick call of the handler. */
import { afterAll, expect, it } from 'vitest'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, installed } from './projects.ts'

afterAll(removeFolders)

async function init(options: string, before = '') {
  const cwd = installed({
    'main.js': `const { Kafka } = require('kafkajs')
      const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))
      const consumer = new Kafka({ brokers: ['localhost:9092'] }).consumer({ groupId: 'post' })
      const label = ({ value }) => {
        const { parcelId } = JSON.parse(value)
        return fetch('http://labels.test/', { method: 'POST', body: parcelId.toUpperCase() })
      }
      ${before}
      consumer.subscribe({ topic: 'parcels', fromBeginning: true }).then(() => consumer.run({ ${options} }))`,
  })
  const { code } = await trial(cwd, 'init')
  return { code, config: configIn(cwd) }
}

it('writes the config of a service that repeats its batch without end, and allows no duplicates', LONG, async () => {
  const { code, config } = await init(`autoCommit: false, eachBatchAutoResolve: false,
    async eachBatch({ batch: { topic, partition, messages } }) {
      for (const message of messages) await label(message)
      await consumer.commitOffsets([{ topic, partition, offset: String(Number(messages.at(-1).offset) + 1) }])
    }`)
  expect(config).toMatch(/parcelId/)
  expect(config).not.toMatch(/(?<!\/\/ )(?:allowed|checked|records):/)
  expect(code).toBe(0)
})

it('waits for a handler that is slower than the session, and gives it few records', LONG, async () => {
  const { code, config } = await init('eachMessage: async ({ message }) => (await sleep(35_000), label(message))')
  expect(config).toMatch(/records: \[2, \d\]/)
  expect(config).not.toMatch(/(?<!\/\/ )(?:allowed|checked):/)
  expect(code).toBe(0)
})

it('gets past a record that a worker retries for ever', LONG, async () => {
  const worker = `const queue = []
    void (async () => {
      for (;; await sleep(200))
        try {
          if (queue.length > 0) await label(queue[0]), queue.shift()
        } catch (error) {
          console.error('failed', error.message)
        }
    })()`
  const { code, config } = await init('eachMessage: async ({ message }) => void queue.push(message)', worker)
  expect(config).toMatch(/parcelId/)
  expect(code).toBe(0)
})

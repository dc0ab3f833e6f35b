/** Kafka's producer refuses a delivery timeout that is too short for one request. A user's workload gets a warning. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

it.each([
  [{ deliveryTimeoutMs: 1_000, requestTimeoutMs: 1_000 }, true],
  // As in Kafka, a delivery timeout that the user has not set follows the other two.
  [{ requestTimeoutMs: 60_000 }, false],
])('with producerConfig %j the trial runs; warning: %s', LONG, async (producerConfig, warns) => {
  const cwd = emptyFolder()
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineWorkload } from '${pathToFileURL(ENTRY).href}'
    async function reader(context) {
      const consumer = context.consumer({ groupId: 'g', autoOffsetReset: 'earliest' })
      consumer.subscribe(['events'])
      while (!context.isStopping) await consumer.poll(100)
    }
    const producerConfig = ${JSON.stringify(producerConfig)}
    const mine = defineWorkload({ name: 'mine', records: [3, 3], producerConfig, clients: { reader } })
    export default { workloads: [mine] }`,
  )
  const { code, stdout } = await trial(cwd, 'run', 'mine', '--seed', 'a', '--seeds', '1', '--jobs', '1')
  expect([code, /warning .*deliveryTimeoutMs/.test(stdout)]).toEqual([0, warns])
})

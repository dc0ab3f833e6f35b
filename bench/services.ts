/**
 * Compares trials of a service that runs as it is with trials of the same service written with `defineWorkload`. Both
 * run the same plans in turn.
 */
import { fileURLToPath } from 'node:url'
import { defineService } from '../src/service/hosting/workload/define-service.ts'
import { defineWorkload } from '../workloads/user/define-workload.ts'
import type { Workload } from '../workloads/contract.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../src/plan/generate-options.ts'
import { generatePlan } from '../src/plan/generate-plan.ts'
import { trialSeed } from '../src/plan/seed-random.ts'
import { runTrial } from '../src/trial/run-plan.ts'

const NAME = 'copier'

const TOPICS = [
  { name: 'events', partitions: 2 },
  { name: 'copies', partitions: 2 },
]

/** `entry`: another program to measure, which copies the records of `events` to `copies`. */
const service = (entry = fileURLToPath(new URL('./services/copier.mjs', import.meta.url))): Workload =>
  defineService({ name: NAME, entry, feeds: TOPICS.slice(0, 1), writes: TOPICS.slice(1) })

const model = (): Workload =>
  defineWorkload({
    name: NAME,
    topics: TOPICS,
    clients: {
      async [NAME](context) {
        const consumer = context.consumer({ groupId: NAME, enableAutoCommit: false })
        const producer = context.producer()
        consumer.subscribe(['events'])
        while (!context.isStopping) {
          for (const { key, value } of await consumer.poll(100)) await producer.send({ topic: 'copies', key, value })
          await consumer.commit()
        }
        await consumer.shutDown()
        await producer.close()
      },
    },
  })

interface Cost {
  readonly seconds: number
  readonly virtualSeconds: number
  readonly events: number
}

async function cost(seed: string, workload: Workload, planned: Workload): Promise<Cost> {
  const plan = generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: NAME }, planned)
  const before = process.cpuUsage()
  const { virtualUs, digests } = await runTrial(plan, workload)
  const { user, system } = process.cpuUsage(before)
  return { seconds: (user + system) / 1e6, virtualSeconds: virtualUs / 1e6, events: digests.eventCount }
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!

const WARM_UP = 4

/** Medians over `pairs` plans, after some trials that only warm up. */
export async function benchServices(pairs: number, entry?: string): Promise<unknown> {
  const asItIs = service(entry)
  const written = model()
  const measured: { readonly service: Cost; readonly model: Cost }[] = []
  for (let index = -WARM_UP; index < pairs; index++) {
    const seed = trialSeed('services', index)
    const pair = { model: await cost(seed, written, asItIs), service: await cost(seed, asItIs, asItIs) }
    if (index >= 0) measured.push(pair)
  }
  const summary = (which: 'service' | 'model') => ({
    processorSeconds: median(measured.map(pair => pair[which].seconds)),
    virtualSeconds: median(measured.map(pair => pair[which].virtualSeconds)),
    events: median(measured.map(pair => pair[which].events)),
  })
  return {
    pairs,
    ratio: median(measured.map(({ service: one, model: other }) => one.seconds / other.seconds)),
    service: summary('service'),
    model: summary('model'),
  }
}

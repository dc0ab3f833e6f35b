/** Workloads of a user with checks of their own, and the reports of their stored plans. */
import type { Finding } from '../../checkers/contract.ts'
import { fileURLToPath } from 'node:url'
import { traceRun } from '../../src/replay/failure-report.ts'
import type { ProducerConfig } from '../../src/config/client.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import type { Workload } from '../../workloads/contract.ts'
import { defineWorkload, type WorkloadDefinition } from '../../workloads/user/define-workload.ts'
import { expectSameWhenReworded } from './reworded-events.ts'

type Check = NonNullable<WorkloadDefinition['check']>

const SIZE = { operations: 0, faults: 0, servers: 0, partitions: 0, virtualUs: 0 }

export const storedPlan = (name: string): Plan =>
  readPlanFile(fileURLToPath(new URL(`plans/${name}.trial.json`, import.meta.url))).plan

export async function tracedRun(plan: Plan, workload: Workload, subject?: Finding) {
  const request = { plan, token: undefined, before: SIZE, after: SIZE, executions: 0, cutShort: false, remaining: [] }
  const run = await traceRun({ ...request, ...(subject && { subject }) }, workload)
  expectSameWhenReworded({ ...run, isShipped: false })
  return run
}

const paymentsAreInLog: Check = function* ({ log, database }) {
  const stored = new Set(log['payments-0']!.map(({ value }) => value))
  for (const key of database.keys()) if (!stored.has(key)) yield { anomaly: 'gap', title: `${key} is not there.` }
}

/** Sends payments, and notes each acknowledged one. */
export const ledger = (name: string, config: Partial<ProducerConfig>, check = paymentsAreInLog): Workload =>
  defineWorkload({
    name,
    requires: [],
    topics: [{ name: 'ticks', partitions: 1 }],
    writes: [{ name: 'payments', partitions: 1, replicationFactor: 3 }],
    clients: {
      async writer(context) {
        const producer = context.producer(config)
        for (let nth = 0; nth < 30 && !context.isStopping; nth++) {
          const value = `pay-${nth}`
          try {
            await producer.send({ topic: 'payments', value })
          } catch {
            continue
          }
          await context.transaction(transaction => transaction.put(value, 'acked'))
          await context.sleep(200)
        }
      },
    },
    check,
  })

export const rowOf = (value: Buffer | string | null | undefined): string => `order-${JSON.parse(String(value)).id}`

/** Counts each order in a row. Its feeders have no idempotence. */
export const billing = (name: string, commits: 'before' | 'after', check: Check): Workload =>
  defineWorkload({
    name,
    topics: [{ name: 'orders', partitions: 1, replicationFactor: 3 }],
    producerConfig: { acks: 1, enableIdempotence: false },
    clients: {
      async billing(context) {
        const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false, autoOffsetReset: 'earliest' })
        consumer.subscribe(['orders'])
        while (!context.isStopping) {
          const records = await consumer.poll(100)
          if (commits === 'before') {
            await consumer.commit()
            if (records.length > 0) await context.sleep(100)
          }
          await context.transaction(transaction => {
            for (const { value } of records)
              transaction.put(rowOf(value), Number(transaction.get(rowOf(value)) ?? 0) + 1)
          })
          if (commits === 'after') await consumer.commit()
        }
        await consumer.shutDown()
      },
    },
    check,
  })

export const billedOnce: Check = function* ({ log, database }) {
  for (const { value, record } of log['orders-0']!.toReversed())
    if (Number(database.get(rowOf(value))) > 1)
      yield { anomaly: 'overpaid', title: `${rowOf(value)} costs too much.`, records: [record] }
}

/** A request that a fault holds in its process is told and drawn from the time at which the code made it. */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import * as fc from 'fast-check'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { messageFate } from '../../../reports/page/client/message-words.ts'
import type { Run } from '../../../reports/page/client/run.ts'
import { withHeldRequests } from '../../../reports/page/held-requests.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { storedPlan } from '../own-workloads.ts'

const example = (path: string): string => fileURLToPath(new URL(`../../../examples/${path}`, import.meta.url))

async function stepsOf(plan: string, workload: Workload) {
  const run = await traceRun({ plan: storedPlan(plan), token: undefined }, workload)
  const whys = run.model.verdict.whatHappened.map(({ why }) => why!)
  const given = run.story.map((step, index) => ({
    ...stepExchange(step, { ...run, history: run.result.history }),
    why: whys[index]!,
  }))
  const { timeline, details } = withHeldRequests(run.timeline, given)
  const { sentAt, to } = timeline.messages
  expect(Array.from(sentAt)).toEqual(Array.from(sentAt).sort((a, b) => a - b))
  return (pattern: RegExp) => {
    const index = run.story.findIndex(({ text }) => pattern.test(text))
    const [request] = details[index]!.messages
    const { numbers, ending } = whyChain(whys, index + 1)
    return {
      text: run.story[index]!.text,
      wait: sentAt[request!]! - run.story[index]!.time!,
      to: timeline.hosts[to[request!]!]!.name,
      fate: messageFate({ timeline } as Run, request!),
      why: numbers
        .slice(1)
        .map(number => run.story[number - 1]!.text)
        .join('\n'),
      ending,
    }
  }
}

it('shows how long a pause has held a send, whose retry does not follow from the lost partition', LONG, async () => {
  const wallet = defineService({
    name: 'wallet',
    entry: example('wallet/client.ts'),
    writes: [{ name: 'deposits', partitions: 1 }],
    generator: fc.constant({ f: 'read' }),
    finalOperations: [{ f: 'read' }],
    checkers: [{ name: 'linearizable', model: 'counter' }],
  })
  const step = await stepsOf('wallet-paused-send', wallet)
  expect(step(/begins add 1/)).toMatchObject({ wait: 0, fate: expect.stringContaining('held by a fault for 36 s') })
  expect(step(/retries by itself/).why).toMatch(/times out.*is paused/s)
  expect(step(/retries by itself/).why).not.toMatch(/has lost/)
})

it('draws a statement that is lost with its process', LONG, async () => {
  const billing = defineService({
    name: 'billing',
    entry: example('billing/src/main.ts'),
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}' },
    feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'customer', cents: 12 - (id % 7) }), vary: true }],
    postgres: { migrations: example('billing/migrations') },
    sinks: { 'table bills': {} },
  })
  const step = await stepsOf('billing-held-insert', billing)
  expect(step(/runs `INSERT/)).toMatchObject({
    text: expect.stringMatching(/the request is held up\.$/),
    wait: 0,
    to: 'postgres',
    fate: expect.stringMatching(/held by a fault, lost$/),
    why: expect.not.stringContaining('Fault'),
    ending: expect.stringMatching(/has held its request for the fault in step \d+\.$/),
  })
})

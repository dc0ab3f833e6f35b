/** The counterexamples of `trial guarantees` tell their mechanism, and "Why" leads from each step to its causes. */
import { describe, expect, it } from 'vitest'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { logTable } from '../../../reports/page/client/replica-logs.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import { GUARANTEE_ROWS } from '../../../src/campaign/guarantee-rows.ts'
import { storedPlans } from '../../../src/campaign/stored-plans.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'
import { ancestorsIn } from '../chain/trace-ancestors.ts'
import { tracedPlan } from '../trace/traced-plan.ts'

async function counterexample(id: string) {
  const plan = storedPlans('kraft').get(id)!
  const { witnesses } = GUARANTEE_ROWS.find(row => row.id === id)!
  const request = {
    plan,
    token: undefined,
    remaining: [{ element: { kind: 'fault', id: 0 }, text: '', without: 'passes' }],
  } as const
  const run = await traceRun(
    { ...request, choose: findings => findings.find(({ anomaly }) => witnesses.includes(anomaly)) },
    findWorkload(plan.workload)!,
  )
  return readerOf(run)
}

function readerOf(run: TracedRun) {
  const texts = run.story.map(({ text }) => text)
  const numberOf = (pattern: RegExp): number => {
    expect(texts).toContainEqual(expect.stringMatching(pattern))
    return texts.findIndex(text => pattern.test(text)) + 1
  }
  const { apis, api } = run.timeline.messages
  return {
    run,
    texts,
    numberOf,
    expectInOrder(...patterns: RegExp[]): void {
      const numbers = patterns.map(numberOf)
      expect(numbers).toEqual(numbers.toSorted((a, b) => a - b))
    },
    why: (pattern: RegExp): string =>
      whyChain(
        run.model.verdict.whatHappened.map(({ why }) => why!),
        numberOf(pattern),
      )
        .numbers.slice(1)
        .map(number => texts[number - 1])
        .join('\n'),
    requestsOf: (pattern: RegExp): string[] =>
      stepExchange(run.story[numberOf(pattern) - 1]!, { ...run, history: run.result.history }).messages.map(
        message => apis[api[message]! >> 1]!,
      ),
  }
}

describe('a counterexample', LONG, () => {
  it('with min.insync.replicas=1 has the ISR of one broker, and one power failure after the response', async () => {
    const { run, texts, numberOf, expectInOrder, why } = await counterexample('acks-all-min-1')
    expectInOrder(
      /appends record 1,/,
      /shrinks the ISR of orders-0 to broker-1, because broker-2 and broker-3 have fallen behind/,
      /power failure/,
      /loses offset 1 of orders-0, which it had not synced/,
      /acknowledged.* Only broker-1 had stored it: acks=all waits only for the ISR. The response had left before/,
    )
    expect(texts.filter(text => /power/.test(text))).toHaveLength(1)
    expect(why(/is acknowledged/)).toMatch(/shrinks the ISR.*sends record 1.*network partition/s)
    expect(why(/is acknowledged/)).not.toMatch(/power|loses/)
    expect(why(/loses offset/)).toMatch(/power failure/)
    // The property test could fail: its ancestors are not just the earlier steps.
    expect(ancestorsIn(run)(numberOf(/is acknowledged/))).not.toContain(numberOf(/power failure/))
  })

  it('with acks=1 has the only copy, and the leader that is fenced', async () => {
    const { expectInOrder, why } = await counterexample('acks-1')
    expectInOrder(
      /appends record/,
      /Only broker-2 had stored it: acks=1 waits/,
      /fences broker-2/,
      /becomes the leader/,
    )
    expect(why(/becomes the leader/)).not.toMatch(/sends record|appends/)
    expect(why(/appends record/)).toMatch(/^client-2 sends record 3[^\n]*$/)
  })

  it('of reordering has the retries in their order, and a truncation that no later send has caused', async () => {
    const { run, expectInOrder, why } = await counterexample('retries-reorder')
    expectInOrder(/sends record 1 again, to broker-1, after NOT_LEADER/, /sends record 0 again/, /appends record 1,/)
    expect(why(/truncates/)).toMatch(/becomes the leader.*appends record 0/s)
    expect(why(/truncates/)).not.toMatch(/sends record 1/)
    expect(why(/broker-1 appends record 1,/)).toMatch(/becomes the leader.*network partition/s)
    expect(why(/broker-1 appends record 0,/)).not.toMatch(/truncates/)
    expect(run.model.verdict.causes![0]!.text).toMatch(/^A producer with several requests in flight/)
  })

  it('without group metadata has the removal, the new owner, and the commit that is still accepted', async () => {
    const { run, expectInOrder, numberOf, why, requestsOf } = await counterexample('zombie-without-group-metadata')
    const accepted = /accepts offset 1 .* although it has removed client-1 from the group: its request names no member/
    expectInOrder(
      /removes client-1 from group billing, because/,
      /assigns orders-0 to client-2 .* no committed offset/,
      /appends the output of client-2, at offset 0 of invoices-0/,
      accepted,
      /appends the output of client-1, at offset 2 of invoices-0/,
    )
    expect(run.story[numberOf(accepted) - 1]!.isDecisive).toBe(true)
    expect(requestsOf(accepted)[0]).toBe('TxnOffsetCommit')
    expect(why(accepted)).toMatch(/removes client-1.*is paused/s)
    expect(run.model.verdict.whyImpossible).toMatch(/however, this input was processed again/)
  })

  it('of a commit before the work has the offset at which the next owner begins', async () => {
    const { expectInOrder } = await counterexample('outbox-commit-before')
    expectInOrder(/commits offset 1/, /crashes/, /removes client-1/, /assigns .* is 1, which is past that input/)
  })

  it('of a stale read has the held Fetch, and does not follow from the write that it misses', async () => {
    const { why, requestsOf } = await counterexample('register-local-reads')
    expect(why(/reads null/)).toMatch(
      /^client-1 has not fetched offset 0 .* a fault holds up its Fetch.*\nFault: [^\n]*$/,
    )
    expect(requestsOf(/has not fetched/)).toEqual(['Fetch', 'Fetch'])
  })

  it('of a share group says why the record is released', async () => {
    const { run, texts, why } = await counterexample('share-group')
    expect(texts.join()).not.toContain('released by')
    expect(run.model.verdict.causes![0]!.fix).not.toContain('offset')
    expect(why(/delivery 2/)).toMatch(/client-1 is down, and has not acknowledged it.*crashes/s)
  })

  it('of an unclean election has its fault on the brokers that are cut off, and fences each by itself', async () => {
    const { run, numberOf, why } = await counterexample('unclean')
    const { faults, events, partitions } = run.timeline
    expect(faults[1]!.hosts).toEqual(['broker-2', 'broker-3'])
    expect(events[run.story[numberOf(/around broker-2 and broker-3/) - 1]!.event!]!.host).toBe('broker-2')
    expect(why(/fences broker-3/)).toMatch(/around broker-2 and broker-3/)
    expect(why(/fences broker-3/)).not.toMatch(/fences broker-2/)
    expect(why(/broker-1 becomes the leader/)).toMatch(/fences broker-3.*broker-3 is elected .* never takes over/s)
    const { rows } = logTable(partitions['orders-0']!, run.story[numberOf(/truncates/) - 1]!.time!, 0, 1)
    expect(rows.map(({ highWatermark, end }) => [highWatermark, end])).toEqual(rows.map(() => [0, 0]))
  })

  it('of an aborted read says who has aborted, and not that the send has failed', async () => {
    const { run, expectInOrder } = await counterexample('read-uncommitted')
    expectInOrder(/reads record/, /client-1 chooses to abort the transaction/)
    const { whatBroke, whyImpossible } = run.model.verdict
    for (const text of [whatBroke, whyImpossible]) expect(text).toContain('its transaction did not commit')
  })

  it('has a power failure before the loss that it causes in the same instant', async () => {
    const { expectInOrder, why } = readerOf(await tracedPlan('epoch-given-twice'))
    expectInOrder(/a power failure stops broker-2/, /broker-2 loses offset/)
    expect(why(/broker-2 loses offset/)).toMatch(/power failure/)
  })

  it('of KIP-101 has both last copies, and no request from the metadata log', async () => {
    const { requestsOf } = readerOf(await tracedPlan('kip-101-truncation-to-high-watermark'))
    expect(requestsOf(/broker-3 truncates .* So does broker-2. Those were the last copies/)).toEqual([])
    expect(requestsOf(/broker-1 truncates/)).toEqual([])
  })
})

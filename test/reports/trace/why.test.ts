/**
 * Tests the chains from faults to what broke, on failures of different kinds. The failure must need every fault in a
 * chain: without it, the run does not show the anomaly. A row names the exceptions in `unneeded`, which is tested, too.
 */
import { describe, expect, it } from 'vitest'
import { careless } from '../../../examples/trial.config.ts'
import { whatBroke } from '../../../reports/story/cluster/what-broke.ts'
import { whyLines } from '../../../reports/text/why-lines.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import { chainLines } from '../../../src/cli/commands/why.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { trialSeed } from '../../../src/plan/seed-random.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { chainTo } from '../../../reports/trace/timeline/chain.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { tracedPlan } from './traced-plan.ts'
import { LONG } from '../../long.ts'

/** The chain in lines, and the ids of its faults. */
function chainOf({ timeline, trace, finding, result, story }: TracedRun): { lines: string[]; faults: number[] } {
  const ends = whatBroke(finding ?? result.findings[0]!, { timeline, trace, history: result.history, story })
  const faults = chainTo(timeline, ends).flatMap(({ event }) => {
    const { kind, time, text } = timeline.events[event]!
    return kind === 'fault' ? timeline.faults.filter(one => one.from === time && one.text === text) : []
  })
  return { lines: chainLines(timeline, ends), faults: faults.map(({ id }) => id) }
}

/** Whether the anomaly of the run occurs although one of its faults does nothing. */
async function occursWithout(
  fault: number,
  { plan, finding, result }: TracedRun,
  workload: Workload,
): Promise<boolean> {
  const faults = plan.faults.map(one => (one.id === fault ? { ...one, isMoment: true as const } : one))
  const { findings } = await runAttributed({ ...plan, faults }, workload, {})
  const { anomaly } = finding ?? result.findings[0]!
  return findings.some(other => other.anomaly === anomaly)
}

describe('the chain to what broke', () => {
  it.each([
    {
      what: 'a record that a truncation lost',
      plan: 'kip-101-truncation-to-high-watermark',
      chain: [
        'broker-2 +fault: broker-2 crashes',
        'controller-101 +fences broker-2.*because of 1',
        'controller-101 +makes broker-3 leader of orders-0 in epoch 1.*because of 2',
        'broker-1 +truncates orders-0 from 2 to 1.*because of 3',
        'broker-3 +fault: broker-3 crashes',
        'controller-101 +fences broker-3.*because of 5',
        'controller-101 +makes broker-1 leader of orders-0 in epoch 2.*because of 6',
        'broker-1 +leads orders-0 in epoch 2.*because of 4, 7',
      ],
    },
    {
      what: 'a coordinator that does not know its successor',
      plan: 'known-deposed-coordinator-answers',
      chain: ['broker-1 +fault: messages from broker-1 to broker-3 are delayed', 'broker-1 +fences broker-3'],
    },
    {
      what: 'a duplicate',
      plan: 'kafka-5494-duplicate-window',
      chain: [
        'broker-2 +fault: messages from broker-2 to client-1 are delayed',
        'client-1 +sends a batch for orders-0 again.*because of 1, which kept back: 2 Produce responses from broker-2',
        'broker-2 +rejects a batch of client-1',
        'client-1 +sends a batch for orders-0 again.*OUT_OF_ORDER_SEQUENCE_NUMBER',
        'client-1 +gives a batch for orders-0 a new sequence',
        'broker-2 +appends offset 3 to orders-0',
      ],
    },
    {
      what: 'a marker that ends the wrong transaction',
      plan: 'known-late-marker-decides-next',
      chain: [
        'broker-2 +fault: connections of broker-2 are reset',
        'broker-1 +.*offset 3.*because of 1, which kept back: WriteTxnMarkers request from broker-2',
        'broker-1 +writes a commit marker of shared to orders-1 .*because of 2',
      ],
    },
    {
      what: 'a tombstone that was compacted away while a replica was down',
      plan: 'known-deleted-value-lives-on',
      chain: [
        'broker-1 +fault: a power failure stops broker-1',
        'broker-1 +starts again.*because of 1',
        'broker-2 +compacts table-0 from 6 to 12.*tombstones at 9, 11 after delete.retention.ms .0.3 s.$',
        'controller-101 +makes broker-1 leader of table-0 in epoch 2 .the preferred leader..*because of 2',
        'broker-1 +leads table-0 in epoch 2.*because of 4',
      ],
    },
    {
      what: 'a record that the new leader never had, although it was in the ISR again',
      plan: 'kafka-7128-isr-below-epoch-start',
      chain: [
        'broker-1 +fault: messages from broker-1 to broker-2 are delayed',
        'broker-2 +fault: broker-2 crashes',
        'broker-3 +fault: messages from broker-3 to broker-1 are delayed',
        'controller-101 +registers orders-0: leader broker-3 in epoch 1, ISR broker-3, broker-1',
        'broker-1 +has records, as new leader, that may not be committed yet',
        'broker-1 +leads orders-0 in epoch 2: its log ends at 1.*because of 1, 2, 4, 5',
        'broker-2 +truncates orders-0 from 2 to 1.*because of 6',
      ],
    },
    {
      what: 'metadata that a new leader of the quorum lacks',
      plan: 'kafka-12619-raft-early-commit',
      chain: [
        'broker-2 +fault: messages from broker-2 to broker-1 are delayed',
        'controller-103 +fault: controller-103 crashes',
        'broker-1 +fault: broker-1 crashes',
        'controller-101 +truncates its metadata log from 24 to 22.*because of 2',
        'controller-102 +fences broker-1',
        'controller-102 +makes broker-2 leader of orders-0 in epoch 1',
        'broker-2 +leads orders-0 in epoch 1: its log ends at 0.*because of 1, 4, 6',
        'broker-3 +truncates orders-0 from 1 to 0',
      ],
      // The crash of broker-1. Without it, broker-1 stops by itself when it must truncate committed metadata.
      unneeded: [9],
    },
  ])('$what begins at a fault that the failure needs', LONG, async ({ plan, chain, unneeded = [] }) => {
    const run = await tracedPlan(plan)
    const { lines, faults } = chainOf(run)
    expect(lines).toEqual(chain.map(line => expect.stringMatching(new RegExp(line))))
    expect(faults.length).toBeGreaterThan(0)
    expect(faults).toEqual(expect.arrayContaining(unneeded))
    for (const fault of faults) {
      const occurs = await occursWithout(fault, run, findWorkload(run.plan.workload)!)
      expect(occurs, `without fault ${fault}`).toBe(unneeded.includes(fault))
    }
  })

  it("a row that a user's consumer did not write begins at the crash of that consumer", LONG, async () => {
    const options = {
      ...DEFAULT_GENERATE_OPTIONS,
      workload: careless.name,
      families: ['crash' as const],
      faultRate: 'high' as const,
      chaosMs: 3_000,
    }
    const drawn = generatePlan(trialSeed('own-28', 0), options, careless as Workload)
    const { failure } = await checkPlan(drawn, careless as Workload, { shrinkBudget: 1_000 })
    const run = await traceRun(failure!, careless as Workload)
    const lines = whyLines(run.model)!
    expect(lines.filter(line => line.includes('Fault:'))).toEqual([expect.stringMatching(/Fault: writer crashes/)])
    expect(lines.at(-1)).toBe('This step is a fault that the trial injected.')
  })
})

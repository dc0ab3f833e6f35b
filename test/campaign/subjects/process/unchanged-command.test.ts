/** Tests which runs of a sweep may change the user's command for a faster start. No process is started. */
import { expect, it, vi } from 'vitest'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import { ProcessSubject } from '../../../../src/campaign/subjects/process/process-subject.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { TrialError } from '../../../../src/base/trial-error.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'
import { newServiceState } from '../../../service/records.ts'

const KILL = [{ fault: 'kill', point: 'before Produce copies' }] as const
const LOSS = { anomaly: 'never-handled', evidence: { id: 1_000_001, missed: ['topic copies'] } }
const BASELINE = {
  points: [{ name: KILL[0].point, protocol: 'kafka', kind: 'write' }],
  startupMs: 1,
  writeDelayMs: 0,
  commitMs: 0,
  baselineWrites: new Map(),
  groupTimeoutsMs: [],
}
const TOKEN = { only: { instances: 2, experiments: [KILL, KILL, KILL] } }
const workload = ofCommand(defineService({ name: 'a', command: ['java'], feeds: [{ name: 'orders' }] }))

/** @param verdict `learns` is a valid run without an experiment */
const runWith = (verdict: string) => ({
  result: {
    verdict: verdict === 'learns' ? 'valid' : verdict,
    findings: verdict === 'invalid' ? [{ ...LOSS, status: 'bad', isBuiltIn: true }] : [],
    results: [],
  },
  finished: verdict === 'learns' ? [] : [{ experiment: KILL, ids: [1_000_001], isInjected: true }],
  baseline: BASELINE,
  topics: { writes: new Set() },
  instances: 2,
  plan: {},
  runState: newServiceState(),
})

it.each<[string, string, object]>([
  ['valid valid', 'unchanged faster faster', {}],
  // The runs at the bounds would come second, and they decide nothing about the command.
  ['unknown valid', 'unchanged unchanged faster', { conditions: {} }],
  ['learns valid', 'unchanged unchanged faster', { conditions: { latency: 1 } }],
  // The runs after a violation confirm it, so one that passes decides nothing.
  ['invalid valid', 'unchanged unchanged unchanged', {}],
  ['valid invalid', 'unchanged faster unchanged', {}],
  ['valid valid', 'unchanged unchanged unchanged', TOKEN],
])('a sweep whose runs are %s uses these commands: %s (%#)', async (verdicts, expected, options) => {
  const subject = new ProcessSubject(workload, {
    seed: 'a',
    faults: ['kill'],
    jobs: 1,
    switches: { allowUnisolated: true },
    ...options,
  })
  const { runner } = subject
  const waiting = verdicts.split(' ')
  const commands = [] as string[]
  vi.spyOn(runner, 'start').mockImplementation(async ({ speedsUpUntil = runner.speedsUpUntil }) => {
    commands.push(speedsUpUntil > Date.now() ? 'faster' : 'unchanged')
    if (waiting.length === 0) throw new TrialError('config', 'the test has no further run')
    return runWith(waiting.shift()!) as never
  })
  await runSubjects([subject], {}).catch(() => {})
  expect(commands.slice(0, 3).join(' ')).toBe(expected)
})

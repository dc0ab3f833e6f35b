/** A service with a `command` inside a test: its signal, and pins whose injection point has changed. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { replay } from '../../../src/campaign/replay/replay.ts'
import { experimentToken } from '../../../src/stored/tokens/experiment-token.ts'
import { defineService } from '../../../src/index.ts'
import { PinnedExperiments } from '../../../src/campaign/subjects/process/pinned-experiments.ts'
import { type Experiment, experimentText } from '../../../src/plan/sweep/experiment.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { TestOutput } from '../../../src/api/vitest/test-output.ts'
import { emptyFolder, realFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

const COPIER = fileURLToPath(new URL('../../service/programs/real-copier.cjs', import.meta.url))
const kill = (point: string): Experiment => [{ fault: 'kill', point }]

afterAll(removeFolders)

describe('a pinned fault', () => {
  const points = [
    { name: 'before Produce a', kind: 'write', protocol: 'kafka' },
    { name: 'before OffsetCommit', kind: 'commit', protocol: 'kafka' },
  ] as const
  const everywhere = ['kill before OffsetCommit', 'kill before Produce a']

  it('is moved only if it does not reach its point', () => {
    const round = kill('before Produce a')
    const pinned = new PinnedExperiments({ experiments: [round] }, points)
    expect(pinned.initialExperiments()).toEqual([round])
    expect(pinned.replacementsAfter([{ experiment: round, isInjected: true }])).toEqual([])
    const moved = pinned.replacementsAfter([{ experiment: round, isInjected: false }])
    expect(moved.map(experimentText)).toEqual(everywhere)
    expect(pinned.replacementsAfter(moved.map(one => ({ experiment: one, isInjected: false })))).toEqual([])
  })

  it('with stored input runs first, and then keeps its position in the sequence', () => {
    const before: never[] = []
    const rare = kill('before Produce rare')
    const pinned = new PinnedExperiments({ experiments: [before, rare], input: [] }, points)
    expect(pinned.initialExperiments()).toEqual([before, rare])
    const played = pinned.initialExperiments().map(experiment => ({ experiment, isInjected: false }))
    expect(pinned.replacementsAfter(played).map(experimentText)).toEqual(
      everywhere.flatMap(text => [experimentText(before), text]),
    )
    expect(pinned.replacementsAfter(played)).toEqual([])
  })

  it('is named if it is injected nowhere', () => {
    const pinned = new PinnedExperiments({ experiments: [kill('before Produce gone')] }, points)
    expect(pinned.initialExperiments().map(experimentText)).toEqual(everywhere)
    const tried = (isInjected: boolean) => points.map(({ name }) => ({ experiment: kill(name), isInjected }))
    expect(pinned.whyNotInjected(tried(false))).toEqual([expect.stringContaining('kill before Produce gone')])
    expect(pinned.whyNotInjected(tried(true))).toEqual([])
  })
})

describe.skipIf(process.platform === 'win32')('real processes', LONG, () => {
  const common = { name: 'copier', instances: 1, feeds: [{ name: 'orders' }], allowed: ['handled-twice'] }

  it('have ended when an aborted campaign throws', async () => {
    const folder = realFolder()
    const file = join(folder, 'pid')
    const program = `fs.writeFileSync(process.argv[1], String(process.pid)); require(process.argv[2])`
    const workload = defineService({
      ...common,
      command: [process.execPath, '-e', program, file, COPIER],
      isolate: { writable: [folder] },
    })
    const controller = new AbortController()
    const ended = runTrials({ workload, signal: controller.signal, report: 'never' }).catch((error: unknown) => error)
    const pid = await vi.waitUntil(() => existsSync(file) && Number(readFileSync(file, 'utf8')), 60_000)
    expect(process.kill(pid, 0)).toBe(true)
    controller.abort()
    expect(await ended).toBe(controller.signal.reason)
    expect(() => process.kill(pid, 0)).toThrow(expect.objectContaining({ code: 'ESRCH' }))
  })

  it.each([
    ['commits-first', 'invalid'],
    ['none', 'valid'],
  ])('with the mistake %s are %s for a pin whose point is gone', async (MISTAKE, verdict) => {
    const workload = defineService({ ...common, command: [process.execPath, COPIER], env: { MISTAKE } })
    const pin = {
      workload: 'copier',
      anomaly: 'never-handled',
      instances: 1,
      experiments: [kill('before Produce old')],
    }
    const output = new TestOutput()
    const warn = vi.spyOn(output, 'warn').mockImplementation(() => {})
    const settings = { workloads: [workload], out: emptyFolder(), detail: 'story', switches: {} } as const
    const result = await replay({ kind: 'service', token: experimentToken(pin) }, settings, output)
    expect(result.verdict, result.reason).toBe(verdict)
    expect(result.failures[0]?.text ?? result.reason).toContain('kill before Produce copies')
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('kill before Produce old'))
  })
})

/** Tests which run folders are removed and which are kept, and where a report goes when its name is already used. */
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import type { TracedRun } from '../../../src/replay/failure-report.ts'
import { pruneRuns } from '../../../src/stored/run-folders/prune-runs.ts'
import { prepareReport } from '../../../src/replay/run-store/write-artifacts.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { packPlan, unpackPlan } from '../../../src/stored/tokens/pack-plan.ts'
import { SMALL } from '../../plan/fixture.ts'
import { model } from '../../reports/model.ts'
import { GUARD, LONG } from '../../long.ts'

const DAY = 24 * 3_600_000
const MARK = 'kafka-trial.sha256'
const root = mkdtempSync(join(tmpdir(), 'trial-runs-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

let out = root
beforeEach(() => {
  out = mkdtempSync(join(root, 'case-'))
})

interface Wanted {
  readonly token?: string | undefined
  readonly seed?: string
  /** Event digest of the run. */
  readonly events?: string
  readonly verdict?: string
  /** True when shrinking tested each element of the plan. */
  readonly isTested?: boolean
  readonly trace?: ColumnarTrace
  /** The plan is that of a token. */
  readonly isUnpacked?: boolean
}

const DRAWN = { ...SMALL, swarm: ['close-up'] }

function runOf({
  token = 't3-A',
  seed = 'small',
  events = 'aa',
  verdict = 'invalid',
  isTested = false,
  trace = new ColumnarTrace(),
  isUnpacked = false,
}: Wanted): TracedRun {
  const report = model()
  const remaining = report.story.remaining.map(element => ({
    ...element,
    without: isTested ? ('passes' as const) : ('not tested' as const),
  }))
  const result = {
    verdict,
    findings: [],
    owed: [],
    digests: { events, history: 'bb' },
    checkpoints: [],
    marks: {},
    faults: [],
    history: [],
  }
  return {
    plan: { ...(isUnpacked ? unpackPlan(packPlan(DRAWN)) : DRAWN), seed },
    token: token === '' ? undefined : token,
    home: 'package',
    finding: undefined,
    trace,
    timeline: buildTimeline(trace, { servers: [], faults: [] }),
    story: [],
    model: { ...report, story: { ...report.story, remaining } },
    result: result as unknown as TrialResult,
  }
}

/** Writes a report and returns the name of its folder. */
function write(wanted: Wanted, isReplay = false, trace = true): string {
  const { report, write: save } = prepareReport(runOf(wanted), out, { trace, isReplay })
  save()
  expect(existsSync(report)).toBe(true)
  return basename(join(report, '..'))
}

function age(name: string, days: number): void {
  const then = new Date(Date.now() - days * DAY)
  for (const path of [join(out, name, MARK), join(out, name)]) if (existsSync(path)) utimesSync(path, then, then)
}

describe('pruneRuns', () => {
  it('removes old runs, and says which and why; the newest stays', () => {
    for (const [index, token] of ['t3-A', 't3-B', 't3-C'].entries()) {
      write({ token })
      age(token, 50 - index)
    }
    expect(pruneRuns(out, Date.now())).toEqual(
      ['t3-B', 't3-A'].map(name => `removed the old run ${join(out, name)}: it is older than 30 days`),
    )
    expect(readdirSync(out).sort()).toEqual(['latest', 't3-C'])
  })

  it('keeps a hundred', LONG, () => {
    for (let index = 0; index < 103; index++) age(write({ token: `t3-${index}` }, false, false), index / 10)
    const told = [100, 101, 102].map(
      index => `removed the old run ${join(out, `t3-${index}`)}: there are ${index} newer ones`,
    )
    expect(pruneRuns(out, Date.now())).toEqual(told)
    expect(readdirSync(out).filter(name => name !== 'latest')).toHaveLength(100)
  })

  it('counts valid trials on a running cluster apart from failures, also those of a repeated seed', GUARD, () => {
    age(write({ token: 't3-failure' }, false, false), 20)
    for (let index = 0; index <= 100; index++)
      age(write({ token: `t3-a-cluster-valid${index === 0 ? '' : `-${index + 1}`}` }, false, false), index / 10)
    expect(pruneRuns(out, Date.now())).toEqual([expect.stringContaining('t3-a-cluster-valid-101')])
  })

  it('leaves alone what it did not write, and runs that were renamed, or in which a file was added or changed', () => {
    for (const token of ['t3-NEW', 't3-ADDED', 't3-CHANGED', 't3-DEEPER', 't3-UNMARKED', 't3-LOOKED-AT'])
      write({ token })
    writeFileSync(join(out, 't3-ADDED/notes.md'), 'mine')
    writeFileSync(join(out, 't3-CHANGED/repro.trial.json'), 'mine')
    mkdirSync(join(out, 't3-DEEPER/more'))
    rmSync(join(out, 't3-UNMARKED', MARK))
    cpSync(join(out, 't3-NEW'), join(out, 'the-one-to-fix'), { recursive: true })
    writeFileSync(join(out, 't3-LOOKED-AT/.DS_Store'), '')
    mkdirSync(join(out, 'thesis'))
    writeFileSync(join(out, 'thesis/chapter.tex'), 'mine')
    symlinkSync('t3-ADDED', join(out, 'link'))
    const before = readdirSync(out, { recursive: true })
    for (const name of readdirSync(out)) if (name !== 't3-NEW' && name !== 'latest' && name !== 'link') age(name, 60)
    expect(pruneRuns(out, Date.now())).toEqual([
      expect.stringMatching(/removed the old run .*t3-LOOKED-AT: it is older/),
    ])
    expect(readdirSync(out, { recursive: true }).sort()).toEqual(
      before.filter(path => !String(path).startsWith('t3-LOOKED-AT')).sort(),
    )
  })

  it('does without a folder that is not there', () => {
    expect(pruneRuns(join(out, 'none'), Date.now())).toEqual([])
  })
})

describe('a report', () => {
  it('is whole, with a mark that sha256sum can check', () => {
    const name = write({})
    const sums = readFileSync(join(out, name, MARK), 'utf8')
      .split('\n')
      .filter(line => line !== '' && !line.startsWith('#'))
      .map(line => line.slice(66))
    expect([...sums, MARK].sort()).toEqual(readdirSync(join(out, name)).sort())
    expect(readFileSync(join(out, 'latest'), 'utf8')).toBe(`${name}\n`)
    expect(statSync(join(out, name)).mode & 0o555).toBe(0o555)
  })

  it('of a search keeps what was tested when a replay renews it', () => {
    const whatIf = { variants: [], nearest: null, untried: ['a crash'] }
    const renew = (): string => {
      const { report, write: save } = prepareReport(runOf({}), out, { trace: true, isReplay: true, isRenewed: true })
      expect(save(whatIf)).toContain('replaced the earlier report')
      return basename(join(report, '..'))
    }
    write({ isTested: true })
    expect([renew(), renew()]).toEqual(['t3-A', 't3-A'])
    const { story, whatIf: kept } = JSON.parse(readFileSync(join(out, 't3-A/report.json'), 'utf8'))
    expect(story.remaining.map(({ without }: { without: string }) => without)).toEqual(['passes', 'passes'])
    expect(kept).toEqual(whatIf)
    expect(write({}, true)).toBe('t3-A')
    expect(readFileSync(join(out, 't3-A/report.json'), 'utf8')).toContain('a crash')
  })

  it('of a search is not replaced by a replay, which adds nothing; a replay that differs goes beside it', () => {
    expect(write({ isTested: true })).toBe('t3-A')
    const before = readFileSync(join(out, 't3-A/report.json'), 'utf8')
    expect(write({}, true)).toBe('t3-A')
    expect(write({ isUnpacked: true }, true)).toBe('t3-A')
    expect(write({ events: 'other' }, true)).toBe('t3-A-replay')
    expect(write({ verdict: 'valid' }, true)).toBe('t3-A-replay')
    expect(readFileSync(join(out, 't3-A/report.json'), 'utf8')).toBe(before)
    expect(readFileSync(join(out, 't3-A-replay/verdict.json'), 'utf8')).toContain('"verdict": "valid"')
    expect(readFileSync(join(out, 'latest'), 'utf8')).toBe('t3-A-replay\n')
    expect(readdirSync(out).sort()).toEqual(['latest', 't3-A', 't3-A-replay'])
  })

  it('gives way to one that tells more of the same run', () => {
    write({}, true, false)
    expect(prepareReport(runOf({ isTested: true }), out, { trace: true }).write()).toBe(
      `replaced the earlier report in ${join(out, 't3-A')}`,
    )
    expect(readFileSync(join(out, 't3-A/report.json'), 'utf8')).toContain('"passes"')
    expect(readdirSync(out).sort()).toEqual(['latest', 't3-A'])
  })

  it('goes beside what is not a run, and beside a run in which a file was changed', () => {
    mkdirSync(join(out, 't3-A'))
    expect(write({})).toBe('t3-A-2')
    writeFileSync(join(out, 't3-A-2/report.html'), 'mine')
    expect(write({ isTested: true })).toBe('t3-A-3')
    expect(readFileSync(join(out, 't3-A-2/report.html'), 'utf8')).toBe('mine')
    expect(readdirSync(join(out, 't3-A'))).toEqual([])
  })

  it('stays in its folder, whatever the seed is called, and apart from another run of that seed', () => {
    const seeds = ['a/9', '../../x', '/etc', 'x'.repeat(300)]
    const names = seeds.map(seed => write({ token: '', seed }))
    expect(readdirSync(out).sort()).toEqual([...names, 'latest'].sort())
    expect(names[0]).toBe('seed-a_9')
    expect(write({ token: '', seed: 'a/9', events: 'other' })).toBe('seed-a_9-2')
  })

  it('leaves a `latest` of the user as it is', () => {
    mkdirSync(join(out, 'releases'))
    symlinkSync('releases', join(out, 'latest'))
    write({})
    expect([readlinkSync(join(out, 'latest')), lstatSync(join(out, 'releases')).isDirectory()]).toEqual([
      'releases',
      true,
    ])
  })

  // The trace of a virtual hour exceeds the longest string of Node.
  it('has a long trace compressed in parts, as one file', LONG, () => {
    const trace = new ColumnarTrace()
    for (let time = 0; time < 40; time++) trace.choice(time, 'x'.repeat(1_000_000), time)
    const packed = readFileSync(join(out, write({ trace }), 'trace.jsonl.gz'))
    expect(packed.toString('latin1').split('\u001f\u008b\u0008')).toHaveLength(4)
    expect(
      gunzipSync(packed)
        .toString()
        .trimEnd()
        .split('\n')
        .map(line => (JSON.parse(line) as { time: number }).time),
    ).toEqual([...Array(40).keys()])
  })
})

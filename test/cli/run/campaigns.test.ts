/** Tests campaigns that are killed, interrupted, resumed and merged, and what is last on the screen. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { emptyFolder, ENTRY, MAIN, removeFolders, sharedProcess } from '../run-cli.ts'
import { GUARD, LONG } from '../../long.ts'
import { COMPILER_FLAGS } from '../../setup/v8-flags.ts'
import { count } from '../../../src/base/text/words.ts'

afterAll(removeFolders)
const trial = sharedProcess()

/** Two workloads that take half a second for a trial: `fine` succeeds, `doomed` fails. */
const CONFIG = `import { defineWorkload } from '${ENTRY}'
const wait = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500)
const slow = (name, check) => defineWorkload({ name, producers: 0, topics: [{ name: 't', partitions: 1 }], clients: { async idle({ record }) { record('beat', null).ok(null) } }, checkers: [], check })
export default { workloads: [slow('fine', function* () { wait() }), slow('doomed', function* () { wait(); yield { anomaly: 'doom', title: 'It had to be.' } })] }
`
const FLAGS = '--seed d --jobs 1 --faults none --sim-time 2s --brokers 3 --no-shrink --progress none'.split(' ')

function folder(): string {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'trial.config.ts'), CONFIG)
  return cwd
}

const linesIn = (path: string): Record<string, unknown>[] =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter(line => line !== '')
    .map(line => JSON.parse(line) as Record<string, unknown>)

/** Runs a campaign and sends the signal when `count` of its trials have finished. */
async function cutShort(cwd: string, signal: NodeJS.Signals, count: number, args: readonly string[]): Promise<unknown> {
  const child = spawn(process.execPath, [...COMPILER_FLAGS, MAIN, 'run', ...args, ...FLAGS], { cwd, stdio: 'ignore' })
  // The reporter gets a trial last, so the signal does not come between the writes of that trial.
  const report = args.find(word => word.startsWith('jsonl='))!.slice('jsonl='.length)
  const finished = (): number => readFileSync(join(cwd, report), 'utf8').split('\n').length - 1
  const timer = setInterval(() => {
    try {
      if (finished() < count) return
    } catch {
      return // The file does not exist yet.
    }
    clearInterval(timer) // A second interrupt would end the process at once.
    child.kill(signal)
  }, 50)
  return new Promise(resolve => {
    child.on('exit', (code, by) => {
      clearInterval(timer)
      resolve(code ?? by)
    })
  })
}

describe('a campaign that is killed', LONG, () => {
  const cwd = folder()
  const lines = join(cwd, 'lines.jsonl')
  let finished: Record<string, unknown>[]
  beforeAll(async () => {
    const args = ['doomed', 'fine', '--seeds', '6', '--reporter', 'pretty', 'jsonl=lines.jsonl']
    expect(await cutShort(cwd, 'SIGKILL', 2, args)).toBe('SIGKILL')
    finished = linesIn(lines)
  }, 120_000)

  it('is not passed when its file is merged', { ...GUARD, timeout: 60_000 }, async () => {
    const merged = await trial(cwd, 'merge', 'lines.jsonl', '--reporter', 'junit')
    expect(merged.code).toBe(1)
    expect(merged.stdout).toMatch(/^<\?xml/)
    expect(merged.stdout).toContain(
      `<error message="the campaign with base seed d was killed or is still running: its file has ${finished.length} of 6 trials"/>`,
    )
    // The summary leaves standard output to the XML.
    expect(merged.stderr).toMatch(/^\d trials?: /m)
  })

  it('goes on with the trials that have no result yet, and ends as if nothing had happened', async () => {
    const { code, stdout } = await trial(cwd, 'run', '--resume', '--progress', 'none')
    expect(code).toBe(1)
    expect(stdout).toContain(`going on after ${count(finished.length, 'finished trial')}`)
    expect(stdout).toMatch(/\nFAIL doom {2}It had to be\.[^]*\ndoom: 2 more trials fail alike\n/)
    expect(stdout).toContain('\n6 trials: 3 valid, 3 invalid in ')
    expect(stdout).not.toMatch(/isr-shrink|marks:/)
    const all = linesIn(lines)
    expect(all.map(({ index }) => index).sort()).toEqual([0, 1, 2, 3, 4, 5])
    expect(all.slice(0, finished.length)).toEqual(finished)
    expect(readdirSync(join(cwd, 'reports/runs')).filter(name => name.startsWith('campaign-'))).toEqual([])
  }, 60_000)
})

describe('a campaign that is interrupted', () => {
  it('says so, has the documented exit code, and can go on', LONG, async () => {
    const cwd = folder()
    const args = ['fine', '--seeds', '50', '--reporter', 'junit=r.xml', 'json=r.json', 'jsonl=r.jsonl']
    expect(await cutShort(cwd, 'SIGINT', 1, args)).toBe(130)
    const { trials, ended } = JSON.parse(readFileSync(join(cwd, 'r.json'), 'utf8')) as Record<string, unknown>
    expect(ended).toBe('interrupted')
    expect(readFileSync(join(cwd, 'r.xml'), 'utf8')).toContain(
      `<error message="interrupted: ${String(trials)} of 50 trials ran"/>`,
    )
    expect(linesIn(join(cwd, 'r.jsonl')).at(-1)).toMatchObject({ ended: 'interrupted', trials, planned: 50 })
    const on = await trial(cwd, 'run', '--resume', '--seeds', String(trials), '--marks', '--reporter', 'pretty')
    expect(on).toMatchObject({ code: 0, stdout: expect.stringContaining(`\n${count(Number(trials), 'trial')}: `) })
    expect(on.stdout).toContain('raft-leader-change')
  })
})

it('reports only the first failure with -x 1, on one worker and on two workers', LONG, async () => {
  const cwd = folder()
  const reported = async (jobs: string): Promise<object> => {
    const args = ['doomed', ...FLAGS, '-x', '1', '--jobs', jobs, '--no-report', '--reporter', 'json']
    const { trials, ended, failures } = JSON.parse((await trial(cwd, 'run', ...args)).stdout)
    return { trials, ended, seed: failures[0].seed, others: failures[0].others }
  }
  const one = await reported('1')
  expect(one).toMatchObject({ trials: 1, ended: 'failures', others: [] })
  expect(await reported('2')).toEqual(one)
})

it('names the limit of failures in the header of a campaign without another limit', LONG, async () => {
  const { stdout } = await trial(folder(), 'run', 'doomed', ...FLAGS, '--until-failure', '--no-report')
  expect(stdout.split('\n')[0]).toContain('until 1 failure')
})

describe('shards', LONG, () => {
  it('give one summary and one exit code; a missing one is named', { ...GUARD, timeout: 120_000 }, async () => {
    const cwd = folder()
    const shard = (index: number) =>
      trial(cwd, 'run', 'fine', '--seeds', '2', '--shard', `${index}/2`, ...FLAGS, '--reporter', `jsonl=${index}.jsonl`)
    await Promise.all([shard(1), shard(2)])
    expect(await trial(cwd, 'merge', '1.jsonl', '2.jsonl')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(
        /^PASS fine .*\n +checked .*beat: 2 ok, [^]*\n2 trials: 2 valid; details: --verbose\n$/,
      ),
    })
    // What PowerShell's `>` makes of a file.
    writeFileSync(join(cwd, '2-utf16.jsonl'), `\ufeff${readFileSync(join(cwd, '2.jsonl'), 'utf8')}`, 'utf16le')
    expect(await trial(cwd, 'merge', '1.jsonl', '2-utf16.jsonl')).toMatchObject({ code: 0 })
    expect(await trial(cwd, 'merge', '1.jsonl')).toMatchObject({
      code: 4,
      stdout: expect.stringContaining('shard 2/2 of the campaign with base seed d is missing: give its file, too\n'),
    })
  })
})

it('runs services in the time zone of containers, whatever that of the machine', LONG, async () => {
  const cwd = emptyFolder()
  writeFileSync(
    join(cwd, 'trial.config.ts'),
    `import { defineService } from '${ENTRY}'
export default { workloads: [defineService({ name: 'zoned', entry: './zoned.cjs', restart: 'never', feeds: [{ name: 't', partitions: 1 }] })] }`,
  )
  writeFileSync(join(cwd, 'zoned.cjs'), `console.log('offset', new Date(0).getTimezoneOffset()); process.exit()`)
  const { TZ } = process.env
  process.env['TZ'] = 'Asia/Tokyo'
  const { stdout } = await trial(cwd, 'run', 'zoned', '--seeds', '1', ...FLAGS)
  if (TZ === undefined) delete process.env['TZ']
  else process.env['TZ'] = TZ
  expect(stdout).toContain('offset 0')
})

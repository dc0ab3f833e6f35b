/**
 * Tests full disks and pipes that their reader closes early: findings are not lost, and the exit code never suggests a
 * violation. `ulimit -f` simulates a full disk for files, /dev/full for standard output.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { emptyFolder, ENTRY, filesIn, inShell, type Outcome, removeFolders } from './run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const READ = (value: number): string =>
  [
    { process: 0, type: 'invoke', f: 'write', value: 1 },
    { process: 0, type: 'ok', f: 'write', value: 1 },
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value },
  ]
    .map(operation => `${JSON.stringify(operation)}\n`)
    .join('')

/** Two workloads that end at once: `fine` succeeds, `doomed` fails. */
const CONFIG = `import { defineWorkload } from '${ENTRY}'
const quick = (name, check) => defineWorkload({ name, producers: 0, topics: [{ name: 't', partitions: 1 }], clients: { async idle({ record }) { record('beat', null).ok(null) } }, checkers: [], check })
export default { workloads: [quick('fine', function* () {}), quick('doomed', function* () { yield { anomaly: 'doom', title: 'It had to be.' } })] }
`
const QUICK = '--seeds 1 --seed d --jobs 1 --faults none --sim-time 2s --brokers 3 --no-shrink --progress none'

function folder(): string {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'valid.jsonl'), READ(1))
  writeFileSync(join(cwd, 'invalid.jsonl'), READ(2))
  writeFileSync(join(cwd, 'trial.config.ts'), CONFIG)
  return cwd
}

/**
 * A shell line in which the reader of the command exits after one line. Stores the exit code of the command in the file
 * `code`.
 */
const CUT = (command: string): string => `{ ${command}; echo $? > code; } | head -1`

describe('a full disk', () => {
  it(
    'at standard output: what was found goes to standard error, and the exit code is 74 unless there is worse',
    LONG,
    async () => {
      const cwd = folder()
      const [valid, invalid, help] = await Promise.all([
        inShell(cwd, 'trial check valid.jsonl --model register > /dev/full'),
        inShell(cwd, 'trial check invalid.jsonl --model register > /dev/full'),
        inShell(cwd, 'trial --help > /dev/full'),
      ])
      expect(valid).toEqual({
        code: 74,
        stdout: '',
        stderr: expect.stringMatching(
          /^error: cannot write standard output; the rest follows here: ENOSPC.*\nvalid: 2 operations/,
        ),
      })
      expect(invalid).toEqual({
        code: 1,
        stdout: '',
        stderr: expect.stringMatching(/\ninvalid: 2 operations[\s\S]*nonlinearizable/),
      })
      expect(help).toEqual({ code: 74, stdout: '', stderr: expect.stringContaining('Usage: ') })
    },
  )

  it('that takes half of a text does not pass for one that took it all', LONG, async () => {
    const cwd = folder()
    const { code, stderr } = await inShell(cwd, '(ulimit -f 1; trial list anomalies > list.txt)')
    expect(code).toBe(74)
    expect(stderr).toContain('EFBIG')
  })

  it('for reports and reporters: the campaign ends, all is printed, and nothing is left by halves', LONG, async () => {
    const cwd = folder()
    const flags = `${QUICK} --reporter pretty json=results.json jsonl=lines.jsonl --out out`
    const fine = await inShell(cwd, `(ulimit -f 0; trial run fine ${flags})`)
    const doomed = await inShell(cwd, `(ulimit -f 0; trial run doomed ${flags})`)
    expect([fine.code, doomed.code]).toEqual([74, 1])
    expect(fine.stdout).toMatch(/\n1 trial: 1 valid/)
    expect(doomed.stdout).toMatch(
      /\nFAIL doom {2}It had to be\.[\s\S]*replay {2}\S.* replay t6[\s\S]*\n1 trial: 0 valid, 1 invalid/,
    )
    const unwritten = ({ stderr }: Outcome): string[] =>
      [...stderr.matchAll(/(?<!next run: )cannot write '(\w+)[^']*': EFBIG/g)].map(match => match[1]!)
    expect([unwritten(fine), unwritten(doomed)]).toEqual([
      ['lines', 'results'],
      ['out', 'lines', 'results'],
    ])
    expect(readdirSync(join(cwd, 'out'))).toEqual([])
    expect(readFileSync(join(cwd, 'lines.jsonl'), 'utf8')).toBe('')
  })
})

describe('a reader that goes away', () => {
  it('ends nothing: the report is written, and the exit code is that of the run', LONG, async () => {
    const cwd = folder()
    const campaign = await inShell(cwd, CUT(`trial run doomed ${QUICK} --out out --reporter pretty json=results.json`))
    expect(campaign).toMatchObject({ code: 0, stdout: expect.stringMatching(/^kafka-trial .*\n$/) })
    expect(campaign.stderr).toMatch(/^found doom .*\n$/)
    expect(readFileSync(join(cwd, 'code'), 'utf8')).toBe('1\n')
    const { failures } = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')) as {
      failures: { report: string }[]
    }
    expect(filesIn(cwd)).toContain(failures[0]!.report)
    for (const [command, code] of [
      [`trial run fine ${QUICK} 2>&1`, '0'],
      ['trial list anomalies', '0'],
      ['trial check invalid.jsonl --model register', '1'],
    ]) {
      expect(await inShell(cwd, CUT(command!))).toMatchObject({ stderr: '' })
      expect(readFileSync(join(cwd, 'code'), 'utf8'), command).toBe(`${code}\n`)
    }
  })
})

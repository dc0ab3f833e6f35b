/**
 * Tests that printed commands and tests work unchanged in the folder in which they are printed: in a project that has
 * the package installed, in paths with spaces, and in a clone of the repository.
 */
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ReportModel } from '../../reports/report-model.ts'
import { emptyFolder, type Outcome, paste, removeFolders, trial } from './run-cli.ts'
import { QUICK, speakerConfig } from './speaker.ts'
import { LONG } from '../long.ts'
import { installedProject } from './project-folder.ts'

afterAll(removeFolders)

const ROOT = fileURLToPath(new URL('../../', import.meta.url))

const command = ({ stdout, stderr }: Outcome): string =>
  /^ +replay +(.*)$/m.exec(stdout)?.[1] ?? `no command in ${stdout}${stderr}`
const folderOf = ({ stdout }: Outcome): string => /^ +report +(.*)\/report.html$/m.exec(stdout)?.[1] ?? stdout
const vitest = (cwd: string, ...args: readonly string[]): Promise<Outcome> =>
  paste(cwd, `node node_modules/vitest/vitest.mjs run ${args.join(' ')}`)

describe('in a project', LONG, () => {
  let cwd: string
  const config = 'my configs/speaker.ts'
  let found: Outcome
  let report: ReportModel
  beforeAll(async () => {
    cwd = installedProject()
    mkdirSync(join(cwd, 'my configs'))
    writeFileSync(join(cwd, config), speakerConfig("'wrong'", 'kafka-trial'))
    found = await paste(
      cwd,
      `npx trial run speaker --config '${config}' ${QUICK.join(' ')} --shrink-budget 5 --out 'my runs' --reporter ` +
        `pretty markdown=summary.md 'html=my configs/page.html'`,
    )
    report = JSON.parse(readFileSync(join(cwd, folderOf(found), 'report.json'), 'utf8')) as ReportModel
  })

  it("a failure of the user's own workload is seen again by its command", async () => {
    expect(command(found)).toMatch(/^npx trial replay t6\w{40,} --config 'my configs\/speaker\.ts'$/)
    expect(report.reproduce.command).toBe(command(found))
    expect(await paste(cwd, `${command(found)} --no-report`)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('FAIL wrong-word'),
    })
  })

  it('pages and summaries name the same command, and link to the report from where they are', () => {
    expect(readFileSync(join(cwd, 'summary.md'), 'utf8')).toContain(`| \`${command(found)}\` |`)
    const [, link = 'none'] =
      /<a href="([^"]*report\.html)"/.exec(readFileSync(join(cwd, 'my configs/page.html'), 'utf8')) ?? []
    expect(readFileSync(new URL(link, pathToFileURL(join(cwd, 'my configs/page.html'))), 'utf8')).toContain(
      'wrong-word',
    )
  })

  it('so is a shrunk plan file, and a report tells its command from another folder', async () => {
    const plan = `${folderOf(found)}/repro.trial.json`
    const shrunk = await paste(
      cwd,
      `npx trial shrink '${plan}' --config '${config}' --shrink-budget 3 --out 'more runs'`,
    )
    expect(command(shrunk)).toMatch(/^npx trial replay t6\w{40,} --config 'my configs\/speaker\.ts'$/)
    expect(await paste(cwd, `${command(shrunk)} --no-report`)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('FAIL wrong-word'),
    })
    const folder = join(cwd, 'my configs')
    const told = await paste(folder, `npx trial report '../${folderOf(shrunk)}'`)
    expect(await paste(folder, `${command(told)} --no-report`)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('FAIL wrong-word'),
    })
  })

  it('the test that pins it compiles, fails while the client is wrong, and passes when it is fixed', async () => {
    writeFileSync(join(cwd, 'pinned.test.ts'), report.reproduce.vitest)
    const compiled = await paste(
      cwd,
      'node node_modules/typescript/bin/tsc --noEmit --strict --target es2022 --module nodenext --skipLibCheck ' +
        'pinned.test.ts',
    )
    expect(compiled).toMatchObject({ code: 0, stdout: '' })
    expect(await vitest(cwd, 'pinned')).toMatchObject({ code: 1, stderr: expect.stringContaining('FAIL wrong-word') })
    writeFileSync(join(cwd, config), speakerConfig("'right'", 'kafka-trial'))
    expect(await vitest(cwd, 'pinned')).toMatchObject({ code: 0 })
    writeFileSync(join(cwd, config), speakerConfig("'wrong'", 'kafka-trial'))
  })
})

describe.each([
  ['Vitest', 'speaker.test.js', "import { test } from 'vitest'", 'npx vitest run'],
  ['node:test', 'speaker.test.js', "import { test } from 'node:test'", 'node --test --test-reporter=spec'],
])('in a suite of %s', LONG, (_, file, imports, start) => {
  const write = (cwd: string, word: string, options = ''): void => {
    writeFileSync(join(cwd, 'speaker.js'), speakerConfig(word, 'kafka-trial'))
    writeFileSync(
      join(cwd, file),
      `${imports}
      import { runTrials } from 'kafka-trial/vitest'
      import { speaker } from './speaker.js'
      const options = { workload: speaker, seeds: 1, faults: [], brokers: 1, shrink: false, ${options} }
      test("it's right (always)", { timeout: 600_000 }, () => runTrials(options))
      test('another test', () => { throw new Error('the other test has run') })`,
    )
  }
  const run = async (cwd: string, line: string) => {
    const { code, stdout, stderr } = await paste(cwd, `NO_COLOR=1 ${line}`)
    return { code, text: stdout + stderr }
  }
  const lineOf = (label: string): string => new RegExp(`^ +${label} +(.*)$`, 'm').exec(log)?.[1] ?? 'false'
  const FAILED = { code: 1, text: expect.stringMatching(/^(?![^]*the other test has run)[^]*FAIL wrong-word/) }
  let cwd: string
  let log: string
  beforeAll(async () => {
    cwd = installedProject()
    write(cwd, "'wrong'")
    log = (await run(cwd, start)).text
  })

  it('the log is enough to repeat the failure in a fresh clone, and to keep it', async () => {
    const clone = installedProject()
    // With other trials, only the variable or the option can bring the failure back.
    write(clone, "'wrong'", 'seeds: 0')
    expect(await run(clone, lineOf('replay')), log).toMatchObject(FAILED)
    write(
      clone,
      "'wrong'",
      `seeds: 0, ${/regressions: .*/.exec(lineOf('keep'))![0].replace('TOKEN', /=(\w+)/.exec(lineOf('replay'))![1]!)}`,
    )
    expect(await run(clone, lineOf('replay').replace(/^\S+ /, ''))).toMatchObject(FAILED)
    write(clone, "'right'")
    expect(await run(clone, lineOf('replay'))).toMatchObject({ code: 0, text: expect.stringContaining('PASS speaker') })
  })

  it('the commands for a run work after it', async () => {
    expect(await run(cwd, 'npx trial trace latest')).toMatchObject({ code: 0 })
    expect(await run(cwd, 'npx trial why latest')).toMatchObject({ text: expect.stringContaining('speaker was wrong') })
    expect(await run(cwd, 'npx trial replay latest --step')).toMatchObject({ code: 64 })
    expect(await run(cwd, 'npx trial shrink latest --shrink-budget 2')).toMatchObject(FAILED)
    expect(await run(cwd, 'npx trial replay latest')).toMatchObject(FAILED)
    // A runner succeeds if no test has the name.
    writeFileSync(join(cwd, file), `${imports}\ntest('renamed', () => {})`)
    expect(await run(cwd, 'npx trial replay latest')).toMatchObject({ code: 64 })
  })
})

it('the command that resumes a campaign names its folder', LONG, async () => {
  const cwd = installedProject()
  writeFileSync(join(cwd, 'other.config.ts'), speakerConfig("'right'", 'kafka-trial'))
  const start =
    "node node_modules/.bin/trial run --config other.config.ts --out 'my runs' --seed 7 --seeds 9999 --jobs 1"
  const signal = 'until [ -s lines ]; do sleep 0.1; done; kill $!; wait'
  const { stdout, stderr } = await paste(cwd, `${start} --reporter pretty jsonl=lines & ${signal}`)
  const [, resume = 'false'] = /to go on: (.*)/.exec(stdout + stderr) ?? []
  const resumed = await paste(cwd, `${resume} --print-config`)
  expect(resumed.stdout, stdout + stderr).toMatch(/speaker[^]*9999|9999[^]*speaker/)
})

describe('in a clone', () => {
  it('a plan of the corpus is run again by its command, whatever its seed and its path', LONG, async () => {
    const cwd = join(emptyFolder(), 'a folder')
    mkdirSync(cwd)
    copyFileSync(join(ROOT, 'test/corpus/kafka-20031-producer-id-twice.trial.json'), join(cwd, "it's lost.trial.json"))
    const first = await trial(cwd, 'replay', "it's lost.trial.json", '--out', '../runs')
    expect(first).toMatchObject({ code: 1, stdout: expect.stringContaining('FAIL lost-write') })
    expect(command(first)).toMatch(/^node \S+\.js replay t6\w{40,}$/)
    expect(await paste(emptyFolder(), command(first))).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('FAIL lost-write'),
    })
  })

  it(
    'a command is called as the user calls it: by npx, which links the clone into a folder of its own, or by its file',
    LONG,
    async () => {
      const bin = join(emptyFolder(), 'node_modules/.bin')
      mkdirSync(bin, { recursive: true })
      symlinkSync(join(ROOT, 'dist/src/cli/main.js'), join(bin, 'trial'))
      const byNpx = await paste(ROOT, `node ${bin}/trial explain KIP-101`)
      const elsewhere = await paste(tmpdir(), `node ${bin}/trial explain KIP-101`)
      const byFile = await paste(ROOT, 'node dist/src/cli/main.js explain KIP-101')
      expect(byNpx.stdout).toContain('Switch it on: npx trial run --defect KIP-101')
      expect(elsewhere.stdout).toMatch(/Switch it on: node \S+\/\.bin\/trial run --defect KIP-101/)
      expect(byFile.stdout).toContain('Switch it on: node dist/src/cli/main.js run --defect KIP-101')
    },
  )

  it('help, hints and explanations name commands that exist', LONG, async () => {
    const cwd = emptyFolder()
    const help = await trial(cwd, 'run', '--help')
    const wrong = await trial(cwd, 'explain', 'nothing-like-it')
    const explained = await trial(cwd, 'explain', 'KIP-101')
    const lines = [
      /^ {2}(node .* run .*)$/m.exec(help.stdout),
      /`(.* list)`/.exec(wrong.stderr),
      /Switch it on: (.*)/.exec(explained.stdout),
    ].map(match => match?.[1] ?? 'false')
    const [example, list, run] = lines as [string, string, string]
    expect(await paste(cwd, `${example} --print-config`)).toMatchObject({ code: 0, stderr: '' })
    expect(await paste(cwd, `${list} defects`)).toMatchObject({ code: 0, stderr: '' })
    expect(await paste(cwd, `${run} --print-config`)).toMatchObject({ code: 0, stderr: '' })
  })
})

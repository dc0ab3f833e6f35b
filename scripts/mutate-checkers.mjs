/**
 * Checks that the tests of the checkers can fail. Each line of `checker-mutations.json` breaks one rule in a copy of
 * the tree, and the tests named in that line must then fail.
 *
 *   npm run check -- checker-mutants [--only TEXT] [--jobs N]
 *
 * A mutation is {file, find, replace, tests, what}. `find` must occur in the file exactly once. `tests` lists test
 * files for vitest, separated by spaces. `equivalent: true` marks a mutation without a visible effect: its tests must
 * pass. Exits with 1 when a mutation survives or no longer fits the code.
 */
import { spawn } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const flags = new Command('mutate-checkers')
  .description('does a test fail for each mutation of the checkers?')
  .option('--only <TEXT>', 'in file or description', '')
  .option('--jobs <N>', 'at a time', '1')
  .parse()
  .opts()
const mutations = JSON.parse(readFileSync(join(ROOT, 'scripts/checker-mutations.json'), 'utf8')).filter(one =>
  `${one.file} ${one.what}`.includes(flags.only),
)

const copy = () => {
  const tree = mkdtempSync(join(tmpdir(), 'mutate-checkers-'))
  for (const name of [
    'src',
    'checkers',
    'workloads',
    'reports',
    'bench',
    'test',
    'package.json',
    'tsconfig.json',
    'vitest.config.ts',
  ])
    cpSync(join(ROOT, name), join(tree, name), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'))
  return tree
}

/** Milliseconds. The tests need a tenth of it; a mutation that never ends counts as killed. */
const LONGEST_RUN = 60_000

const run = (tree, tests) =>
  new Promise(done => {
    // A separate process group, so that the workers of vitest end with it.
    const child = spawn(
      process.execPath,
      [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--mode=mutation', '--bail', '1', ...tests.split(' ')],
      {
        cwd: tree,
        stdio: 'ignore',
        detached: true,
        env: {
          ...process.env,
          ISOLATION_HISTORIES: '2000',
          LINEARIZABILITY_HISTORIES: process.env.LINEARIZABILITY_HISTORIES ?? '30000',
        },
      },
    )
    const timer = setTimeout(() => process.kill(-child.pid, 'SIGKILL'), LONGEST_RUN)
    child.on('close', code => {
      clearTimeout(timer)
      done(code)
    })
  })

let failures = 0
const tryMutation = async (tree, { file, find, replace, tests, what, equivalent = false }) => {
  const path = join(tree, file)
  const text = readFileSync(path, 'utf8')
  if (text.split(find).length !== 2) {
    failures++
    console.log(`STALE     ${file}: '${find}' does not stand there once`)
    return
  }
  writeFileSync(
    path,
    text.replace(find, () => replace),
  )
  const survived = (await run(tree, tests)) === 0
  writeFileSync(path, text)
  if (survived !== equivalent) failures++
  console.log(
    `${survived ? (equivalent ? 'same     ' : 'SURVIVED ') : equivalent ? 'DIFFERS  ' : 'killed   '} ${file}: ${what}`,
  )
}

const todo = [...mutations]
await Promise.all(
  Array.from({ length: Number(flags.jobs) }, async () => {
    const tree = copy()
    try {
      for (let one = todo.shift(); one !== undefined; one = todo.shift()) await tryMutation(tree, one)
    } finally {
      rmSync(tree, { recursive: true })
    }
  }),
)
console.log(`${mutations.length} mutations, ${failures} not as they should be`)
process.exitCode = failures === 0 && mutations.length > 0 ? 0 : 1

/** Tests the workflows of `trial init --workflow`. With ACTIONLINT, the path of that program, it also lints them. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { PGLITE } from '../../src/service/databases/postgres/pglite/pglite-package.ts'
import { openProject } from '../../src/init/project/project.ts'
import { workflowOf, type WorkflowRequest } from '../../src/init/workflow/workflow.ts'
import type { WorkflowStep } from '../../src/init/workflow/workflow-step.ts'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { GO, PLAIN_JAVA, SCRIPT, SPRING } from './other-languages.ts'
import type { Files } from './projects.ts'
import { folderWith } from '../cli/project-folder.ts'

afterAll(removeFolders)

function stepsOf(text: string): readonly WorkflowStep[] {
  const linter = process.env['ACTIONLINT']
  if (linter)
    expect(spawnSync(linter, ['-'], { input: text, encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' })
  return parse(text).jobs.trial.steps
}

function workflowIn(files: Files, more: Partial<WorkflowRequest> = {}) {
  const root = folderWith(files)
  const request = { here: '', config: undefined, commands: [], hasPackage: false, packages: [], ...more }
  const { text, missing } = workflowOf({ root, project: openProject(root) }, request)
  const steps = stepsOf(text)
  return { text, missing, steps, runs: steps.flatMap(({ run }) => run?.replace(/ --reporter.*/, '') ?? []) }
}

const managedBy = (packageManager: string): Files => ({ 'package.json': JSON.stringify({ packageManager }) })

it('is the example of the manual for npm', () => {
  const example = readFileSync(join(PACKAGE, 'examples/kafka-trial.yml'), 'utf8')
  const files = { 'package.json': '{ "engines": { "node": ">=22.18" } }', 'package-lock.json': '{}' }
  expect(workflowIn(files, { pglite: PGLITE }).text).toBe(example)
})

it('caches the build of librdkafka before the trials', () => {
  const paths = workflowIn({}, { usesLibrdkafka: true }).steps.map(step => step.with?.['path'])
  expect(paths.at(-3)).toBe('~/.cache/kafka-trial/librdkafka')
})

it.each<[Files, object]>([
  [{ '.nvmrc': '24', 'package.json': '{ "engines": { "node": ">=20" } }' }, { 'node-version-file': '.nvmrc' }],
  [{ 'package.json': '{ "engines": { "node": "^24" } }' }, { 'node-version-file': 'package.json' }],
  [{ 'package.json': '{ "engines": { "npm": "^10" } }' }, { 'node-version': 22 }],
  [{ '.nvmrc': 'v20.11.0\n' }, { 'node-version': 22 }],
  [{ 'package.json': '{ "engines": { "node": "18.x" } }' }, { 'node-version': 22 }],
])('takes the version of Node from %j', (files, version) => {
  expect(workflowIn(files).steps[1]!.with).toEqual({ ...version, 'package-manager-cache': false })
})

it.each<[string, Files, readonly string[]]>([
  ['npm without a lock file', {}, ['npm install', 'npx trial run']],
  [
    'pnpm',
    { ...managedBy('pnpm@9.1.0+sha512.ab'), 'pnpm-lock.yaml': '' },
    ['npm install --global pnpm@9.1.0', 'pnpm install --frozen-lockfile', 'pnpm exec trial run'],
  ],
  ['Yarn 1', { 'yarn.lock': '' }, ['yarn install --frozen-lockfile', 'yarn trial run']],
  [
    'Yarn 4, beside a stale lock file',
    { ...managedBy('yarn@4.5.0'), 'yarn.lock': '', 'pnpm-lock.yaml': '' },
    ['corepack enable', 'yarn install --immutable', 'yarn trial run'],
  ],
])('installs with %s', (_, files, runs) => {
  expect(workflowIn(files)).toMatchObject({ runs, missing: [] })
})

it('installs at the top of a workspace, and runs in its package', () => {
  const { steps, runs } = workflowIn({ 'pnpm-lock.yaml': '' }, { here: 'apps/a', config: 'my trial.ts' })
  expect(steps.slice(-3).map(step => step['working-directory'])).toEqual([undefined, 'apps/a', undefined])
  expect(steps.at(-1)!.with).toMatchObject({ path: 'apps/a/reports\n!apps/a/reports/**/session.jsonl*\n' })
  expect(runs.at(-1)).toBe("pnpm exec trial run --config 'my trial.ts'")
})

it.each<[string, Files, string, string, RegExp]>([
  ['Maven', SPRING, 'java', 'setup-java', /mvn -DskipTests package/],
  ['Gradle', PLAIN_JAVA, 'java', 'setup-java', /gradlew? installDist/],
  ['Go', GO, './worker', 'setup-go', /go build -o \.\/worker \.\/cmd\/worker/],
  ['pip', SCRIPT, 'venv/bin/python', 'setup-python', /pip install .*\nln -s "\$PWD\/\.venv" venv/],
  ['uv', { ...SCRIPT, 'uv.lock': '' }, 'python3', 'setup-python', /install uv\nuv sync\n.*GITHUB_PATH/],
])('builds what the command starts with %s', (_, files, executable, action, build) => {
  const { text, runs, missing } = workflowIn(files, { commands: [{ name: 'a', folder: '', executable }] })
  expect(text).toContain(action)
  expect(runs.join('\n')).toMatch(build)
  expect([runs[0], runs.at(-1)]).toEqual(['npm install --global ./.github/kafka-trial.tgz', 'trial run'])
  expect(missing).toEqual([expect.stringContaining('.github/kafka-trial.tgz')])
})

it('names a service whose build is not known', () => {
  const { missing } = workflowIn(
    {},
    { hasPackage: true, commands: [{ name: 'ledger', folder: '', executable: './a' }] },
  )
  expect(missing).toEqual([expect.stringContaining('ledger')])
})

it('follows the config file that exists', LONG, async () => {
  const config = `import { defineService } from 'kafka-trial'
    export default { workloads: [defineService({ name: 'a', command: ['python3', 'consumer.py'], postgres: true })] }`
  const root = folderWith({ ...SCRIPT, 'trial.config.ts': config })
  expect(await trial(root, 'init', '--workflow')).toMatchObject({ code: 0 })
  const steps = stepsOf(readFileSync(join(root, '.github/workflows/kafka-trial.yml'), 'utf8'))
  expect(steps.map(({ run, uses }) => run ?? uses).join('\n')).toMatch(/pglite@\d[^]*setup-python[^]*actions\/cache/)
})

it('installs no package under a placeholder, and builds an entry that a build writes', () => {
  const commands = [{ name: 'worker', folder: '', executable: 'python3' }]
  const source = "from confluent_kafka import Consumer\nif __name__ == '__main__':\n    Consumer({}).subscribe(['a'])"
  const python = workflowIn({ 'main.py': source }, { commands, hasPackage: true })
  expect([python.text.includes('PACKAGES'), python.missing.length]).toEqual([false, 1])
  expect(workflowIn({ 'package.json': '{"scripts":{"build":"tsc"}}' }, { built: [''] }).runs).toContain('npm run build')
})

/** The examples of `examples/languages.config.ts`: how each is built, and what must find its mistakes. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface Mistake {
  /** Its workload is called EXAMPLE-NAME. */
  readonly name: string
  readonly anomaly: string
  /** The faults that may show it. */
  readonly faults: readonly string[]
  /** Limit of the time to the report on two free cores; default: `MAX_REPORT_SECONDS`. */
  readonly seconds?: number
}

export interface Example {
  readonly name: string
  readonly folder: string
  /** Commands that must work, by what to install for each. */
  readonly tools: Readonly<Record<string, readonly string[]>>
  readonly build: readonly (readonly string[])[]
  readonly mistakes: readonly Mistake[]
  /** Limit of a whole sweep on two free cores. */
  readonly passSeconds: number
  /** A variable and its value, which plant a loss that the default check finds. */
  readonly planted: readonly [string, string]
  /** Is given to `trial init` if that would choose the simulation. */
  readonly command?: readonly string[]
}

export const MAX_REPORT_SECONDS = 180

const JVM = {
  tools: { 'a JDK, 17 or newer': ['javac', '-version'], Maven: ['mvn', '-version'] },
  build: [['mvn', '--batch-mode', '--quiet', 'package']],
}

export const EXAMPLES: readonly Example[] = [
  {
    name: 'python',
    folder: 'python-invoices',
    tools: { 'Python 3 with venv': ['python3', '-c', 'import ensurepip'] },
    build: [
      ['python3', '-m', 'venv', '.venv'],
      ['.venv/bin/pip', 'install', '--quiet', '-r', 'requirements.txt'],
    ],
    mistakes: [
      { name: 'commit-before-write', anomaly: 'never-handled', faults: ['kill'], seconds: 60 },
      { name: 'check-then-insert', anomaly: 'handled-twice', faults: ['pause'] },
    ],
    passSeconds: 360,
    planted: ['MISTAKE', 'commit-before-write'],
  },
  {
    name: 'go',
    folder: 'go-webhooks',
    tools: { Go: ['go', 'version'] },
    build: [['go', 'build', '-buildvcs=false']],
    mistakes: [
      { name: 'error-only-logged', anomaly: 'never-handled', faults: ['cut'] },
      { name: 'commit-on-shutdown', anomaly: 'never-handled', faults: ['deploy'] },
    ],
    passSeconds: 360,
    planted: ['MISTAKE', 'error-only-logged'],
  },
  {
    name: 'spring',
    folder: 'spring-shipping',
    ...JVM,
    mistakes: [
      { name: 'send-not-awaited', anomaly: 'never-handled', faults: ['kill', 'refuse'] },
      { name: 'acks-1', anomaly: 'never-handled', faults: ['crash'] },
    ],
    passSeconds: 360,
    planted: ['SPRING_PROFILES_ACTIVE', 'send-not-awaited'],
  },
  {
    name: 'streams',
    folder: 'streams-numbering',
    ...JVM,
    mistakes: [
      { name: 'at-least-once', anomaly: 'numbered-twice', faults: ['kill'] },
      { name: 'no-changelog', anomaly: 'wrong-number', faults: ['kill'] },
    ],
    passSeconds: 900,
    planted: ['MISTAKE', 'at-least-once'],
  },
  {
    name: 'confluent',
    folder: 'node-receipts',
    tools: { npm: ['npm', '--version'] },
    build: [['npm', 'install', '--no-audit', '--no-fund']],
    mistakes: [
      { name: 'commit-before-send', anomaly: 'never-handled', faults: ['kill'] },
      { name: 'send-not-awaited', anomaly: 'never-handled', faults: ['kill'] },
    ],
    passSeconds: 360,
    planted: ['MISTAKE', 'commit-before-send'],
    command: ['node', 'main.js'],
  },
]

const SOURCES = fileURLToPath(new URL('../../../examples', import.meta.url))
/** What a user may have added by trying an example in its own folder. */
const NOT_COPIED = ['.venv', '__pycache__', 'target', 'node_modules', 'webhooks', 'reports', 'trial.config.ts']

const filter = (path: string): boolean => !NOT_COPIED.includes(basename(path))

export const missingTools = ({ tools }: Example): readonly string[] =>
  Object.entries(tools).flatMap(([name, [program, ...args]]) => (spawnSync(program!, args).status === 0 ? [] : name))

/** Copies the examples and their config into a folder, and builds one there unless its sources are the same as before. */
export function build({ folder, build: commands }: Example, below: string): string {
  const from = join(SOURCES, folder)
  const cwd = join(below, folder)
  const hash = createHash('sha256')
  const add = (path: string): void => {
    for (const entry of readdirSync(path, { withFileTypes: true }).filter(({ name }) => !NOT_COPIED.includes(name)))
      if (entry.isDirectory()) add(join(path, entry.name))
      else if (entry.name !== 'README.md') hash.update(readFileSync(join(path, entry.name)))
  }
  add(from)
  const stamp = join(cwd, '.built')
  const digest = hash.digest('hex')
  // The config names the folders of all.
  for (const other of EXAMPLES)
    cpSync(join(SOURCES, other.folder), join(below, other.folder), { recursive: true, filter })
  cpSync(join(SOURCES, 'languages.config.ts'), join(below, 'trial.config.ts'))
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === digest) return 'as before'
  for (const [program, ...args] of commands) {
    const { status, stdout, stderr } = spawnSync(program!, args, { cwd, encoding: 'utf8' })
    if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed\n${stdout}${stderr}`)
  }
  writeFileSync(stamp, digest)
  return 'built'
}

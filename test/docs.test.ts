/**
 * Tests the README and the manual: links lead somewhere, generated parts are up to date, and examples compile.
 * `npm run test:e2e -- docs` runs their commands.
 */
import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { publicExports } from '../scripts/docs/api-reference.ts'
import { SCENES } from './real-kafka/index.ts'
import {
  brokenLinks,
  type CodeBlock,
  codeBlocks,
  exists,
  linksOf,
  markdownFiles,
  readPage,
  ROOT,
} from '../scripts/docs/markdown.ts'
import { stalePages } from '../scripts/docs/reference.ts'
import { REPORTER_NAMES } from '../src/cli/reporters/index.ts'
import { KNOWN_ISSUES } from '../src/catalogue/known-issues/known-issues.ts'
import { trial } from './cli/run-cli.ts'
import { LONG } from './long.ts'

const PAGES: ReadonlyMap<string, string> = new Map(markdownFiles().map(path => [path, readPage(path)]))

/** Without installed or built files, results of runs, and the engine of a release, which names older pages. */
function sourcesIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap(entry => {
    const path = `${folder}/${entry.name}`
    if (/\/(?:node_modules|dist|build|target|\.[^/]+|engine\.mjs)$|^reports\/runs$/.test(path)) return []
    return entry.isDirectory() ? sourcesIn(path) : [path]
  })
}

/** Paths of the manual in any text, except within addresses on the web. */
const pagesNamedIn = (text: string): string[] =>
  text.replace(/https?:\S+/g, '').match(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? []

/** An example with `fields=TYPE` has only some fields of an object of that published type. */
const asModule = ({ code, attributes: { fields } }: CodeBlock): string =>
  fields === undefined
    ? code
    : `import type { ${fields} } from 'kafka-trial'\nexport const example: Partial<${fields}> = {\n${code}}\n`

describe('Markdown files', () => {
  it('have only links that lead somewhere', () => {
    expect([...PAGES].flatMap(([path, page]) => brokenLinks(path, page).map(link => `${path}: ${link}`))).toEqual([])
    const wrong = ['nowhere.md', 'kafka/histories.md#nothing', '#nothing', '../package.json#name']
    const page = [...wrong, 'kafka/histories.md#bounds', '#checkers'].map(link => `[a](${link})`).join(' ')
    expect(brokenLinks('docs/benchmarks.md', page)).toEqual(wrong)
  })

  it('have no link to a file that the package lacks', () => {
    const { files } = JSON.parse(readPage('package.json')) as { files: string[] }
    const has = (prefix: string, path: string): boolean =>
      files.some(entry => `${prefix}${path}/`.startsWith(`${entry}/`))
    const isShipped = (path: string): boolean => path === 'README.md' || (has('', path) && !has('!', path))
    const dead = [...PAGES]
      .filter(([path]) => isShipped(path))
      .flatMap(([path, page]) =>
        linksOf(page)
          .filter(link => !/^(?:[a-z]+:|#)/.test(link))
          .filter(link => !isShipped(posix.join(posix.dirname(path), link.split('#')[0]!)))
          .map(link => `${path}: ${link}`),
      )
    expect(dead).toEqual([])
  })

  it('are there, with their anchors, when a message or a comment names them', () => {
    const sample = "`docs/a.md#b-1`, 'kafka-trial/docs/c/d.md'. See https://example.com/docs/e.md"
    expect(pagesNamedIn(sample)).toEqual(['docs/a.md#b-1', 'docs/c/d.md'])
    const named = [
      'src',
      'checkers',
      'workloads',
      'reports',
      'bench',
      'compat',
      'scripts',
      'bin',
      'examples',
      '.ci',
      '.github',
    ]
      .flatMap(sourcesIn)
      .flatMap(path => pagesNamedIn(readPage(path)).map(target => ({ path, target })))
    expect(named).not.toEqual([])
    expect(named.filter(({ target }) => !exists(target))).toEqual([])
  })
})

describe('the reference', () => {
  it('is what `npm run docs` writes', async () => {
    const outdated = 'docs/reference/faults.md'
    expect([...(await stalePages()).keys()], 'run `npm run docs`').toEqual([])
    const stale = await stalePages(path => readPage(path).replace('| `swizzle` |', '| `swirl` |'))
    expect([...stale]).toEqual([[outdated, PAGES.get(outdated)]])
  })

  it('has an example for every function, class and constant', () => {
    const values = publicExports().filter(({ kind }) => kind !== 'type')
    const without = values.filter(
      ({ name, doc }) => !name.startsWith('Async') && !doc.tags.some(tag => tag.name === 'example'),
    )
    expect(values.length).toBeGreaterThan(10)
    expect(without.map(({ name }) => name)).toEqual([])
  })

  it('has reports for Kafka only of issues that a scene has shown, and of which no report was found', () => {
    const parts = PAGES.get('docs/kafka/upstream-reports.md')!.split(/^## /m)
    const ids = parts.find(part => part.startsWith('Apache Kafka\n'))!.match(/(?<=^### ).*/gm)!
    const unreported = KNOWN_ISSUES.filter(({ upstream }) => upstream.status === 'not-found').map(({ id }) => id)
    expect(ids.filter(id => !unreported.includes(id) || !SCENES.some(scene => scene.id === id))).toEqual([])
  })

  it('reproduces each known issue by plans that show a known anomaly, or by a test', () => {
    for (const { plans = [], test } of KNOWN_ISSUES) {
      if (test !== undefined) expect(existsSync(join(ROOT, test)), test).toBe(true)
      for (const name of plans) {
        const { known } = JSON.parse(readPage(`test/corpus/${name}.trial.json`)).expect as { known: string[] }
        expect(known.length, name).toBeGreaterThan(0)
      }
    }
  })
})

describe('the README and the manual', () => {
  it('have every page in the index', () => {
    const linked = ['README.md', ...linksOf(PAGES.get('docs/README.md')!)].map(link => `docs/${link}`)
    expect(markdownFiles('docs').filter(page => !linked.includes(page))).toEqual([])
  })

  it('say what a pass means in at most 3500 words', () => {
    expect(PAGES.get('docs/reference/passing.md')!.trim().split(/\s+/).length).toBeLessThanOrEqual(3500)
  })

  it('have examples that compile with the published types', LONG, () => {
    const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-examples-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    mkdirSync(join(folder, 'node_modules'))
    symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'))
    for (const name of ['@types', 'vitest', 'fast-check', 'kafkajs'])
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name))
    // This page shows files of an example, which import its class.
    cpSync(join(ROOT, 'examples/wallet'), join(folder, 'docs-start-property-suite-md'), { recursive: true })
    const files = [...PAGES].flatMap(([path, page]) =>
      codeBlocks(page)
        .map(block => ({ ...block, code: asModule(block) }))
        .filter(({ language, code }) => language === 'ts' && /^import .* from 'kafka-trial/m.test(code))
        .map(({ code, attributes }, index) => {
          const file = join(path.replace(/\W/g, '-'), `${index + 1}.mts`)
          // Another example of the page may import it by its name.
          for (const name of [file, join(dirname(file), attributes['file'] ?? 'unnamed')]) {
            mkdirSync(dirname(join(folder, name)), { recursive: true })
            writeFileSync(join(folder, name), code)
          }
          return file
        }),
    )
    expect(files.length).toBeGreaterThan(12)
    const flags = [
      '--noEmit',
      '--allowImportingTsExtensions',
      '--strict',
      '--skipLibCheck',
      '--module',
      'nodenext',
      '--types',
      'node',
    ]
    const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
    const run = spawnSync(process.execPath, [compiler, ...flags, ...files], { cwd: folder, encoding: 'utf8' })
    expect(run).toMatchObject({ stdout: '', status: 0 })
  })

  it('have every reporter in a table', () => {
    const rows = PAGES.get('docs/reference/command-line.md')!
      .split('\n')
      .filter(line => line.startsWith('| `'))
    for (const name of REPORTER_NAMES)
      expect(
        rows.some(row => row.includes(`\`${name}\``)),
        name,
      ).toBe(true)
  })

  it('have workflows whose campaigns the command line accepts', LONG, async () => {
    const campaigns = [...PAGES.get('docs/guides/ci.md')!.matchAll(/- run: npx trial run (.*)/g)].map(([, args]) =>
      args!
        .replaceAll('${{ matrix.shard }}', '1')
        .replace(/ \$\{\{ github.event_name .*/, '')
        .replace('@git', 'x')
        .split(' '),
    )
    expect(campaigns).toHaveLength(2)
    for (const args of campaigns) {
      const run = await trial(ROOT, 'run', ...args, '--print-config')
      expect(run, args.join(' ')).toMatchObject({ code: 0, stderr: '' })
    }
  })

  it('have workflows without actions for Node 20, whose nightly run has a seed of its own', () => {
    const first: Readonly<Record<string, number>> = {
      cache: 5,
      checkout: 5,
      'setup-node': 5,
      'upload-artifact': 6,
      'download-artifact': 7,
    }
    const actions = [...[...PAGES.values()].join('\n').matchAll(/actions\/([\w-]+)@v(\d+)/g)]
    expect(actions).not.toEqual([])
    for (const [text, name, version] of actions) expect(Number(version), text).toBeGreaterThanOrEqual(first[name!]!)
    const workflow = readFileSync(join(ROOT, 'examples/kafka-trial.yml'), 'utf8')
    expect(workflow).toMatch(/TRIAL_SEED: .*'schedule' && github\.run_id/)
    // A flag would take precedence over the variable.
    expect(workflow).not.toContain('--seed ')
  })

  it('show the files of the examples', () => {
    for (const [page, name] of [
      ['docs/guides/property-suites.md', 'billing.config.ts'],
      ['docs/guides/ci.md', 'kafka-trial.yml'],
      ['docs/start/property-suite.md', 'wallet/client.ts'],
      ['docs/start/property-suite.md', 'wallet/wallet.test.ts'],
      ['docs/guides/properties.md', 'refunds/refunds.test.ts'],
    ] as const)
      expect(PAGES.get(page)).toContain(`\n${readFileSync(join(ROOT, 'examples', name), 'utf8')}\`\`\`\n`)
  })
})

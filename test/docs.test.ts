/**
 * Tests the README and the pages below docs/: tables match the output of the commands, links have valid targets, and
 * every page is linked.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { REPORTER_NAMES } from '../src/cli/reporters/index.ts'
import { KNOWN_ISSUES } from '../src/config/known-issues/known-issues.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const DOCS = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter(name => name.endsWith('.md'))
  .map(name => `docs/${name}`)
const PAGES: ReadonlyMap<string, string> = new Map(
  ['README.md', ...DOCS].map(page => [page, readFileSync(join(ROOT, page), 'utf8')]),
)

/** Targets of links and pictures, except in code. */
function linksOf(text: string): string[] {
  const prose = text.replace(/^```[\s\S]*?^```$/gm, '').replace(/`[^`\n]*`/g, '')
  return [...prose.matchAll(/\]\(([^()\s]+(?:\([^()\s]*\)[^()\s]*)*)\)/g)].map(match => match[1]!)
}

/** Anchors as GitHub derives them from headings. */
function anchorsOf(text: string): string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}

/** Relative links of a page without a valid target. */
function brokenLinks(page: string, text: string): string[] {
  return linksOf(text)
    .filter(link => !/^https?:/.test(link))
    .filter(link => {
      const [path, anchor] = link.split('#') as [string, string | undefined]
      const target = path === '' ? page : normalize(join(dirname(page), path))
      return (
        !existsSync(join(ROOT, target)) ||
        (anchor !== undefined && !anchorsOf(PAGES.get(target) ?? '').includes(anchor))
      )
    })
}

describe('the README and docs/', () => {
  it('have only links that lead somewhere', () => {
    for (const [page, text] of PAGES) expect(brokenLinks(page, text), page).toEqual([])
    expect(
      brokenLinks(
        'README.md',
        '[a](docs/nowhere.md) [b](docs/guides/histories.md#nothing) [c](#nothing) [d](docs/guides/histories.md#bounds)',
      ),
    ).toHaveLength(3)
  })

  it('have every page in the README', () => {
    const linked = linksOf(PAGES.get('README.md')!)
    for (const page of DOCS) expect(linked).toContain(page)
  })

  it('have the tables that the commands print (`npm run docs` writes them)', () => {
    for (const things of ['faults', 'apis'])
      expect(PAGES.get('README.md')).toContain(`<!-- trial list ${things} --markdown -->\n\n| `)
    const check = spawnSync(process.execPath, [join(ROOT, 'scripts/write-doc-tables.mjs'), '--check'], {
      encoding: 'utf8',
    })
    expect(check).toMatchObject({ status: 0, stdout: '', stderr: '' })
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

  it('have workflows whose campaigns the command line accepts', () => {
    const campaigns = [...PAGES.get('docs/guides/ci.md')!.matchAll(/- run: npx trial run (.*)/g)].map(([, args]) =>
      args!.replaceAll('${{ matrix.shard }}', '1').replace('@git', 'x').split(' '),
    )
    expect(campaigns).toHaveLength(2)
    for (const args of campaigns) {
      const main = join(ROOT, 'dist/src/cli/main.js')
      const run = spawnSync(process.execPath, [main, 'run', ...args, '--print-config'], { cwd: ROOT, encoding: 'utf8' })
      expect(run, args.join(' ')).toMatchObject({ status: 0, stderr: '' })
    }
  })

  it('have workflows without actions for Node 20, whose nightly run has a seed of its own', () => {
    const first: Readonly<Record<string, number>> = {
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

  it('show the files that `trial init` writes', () => {
    for (const [page, name] of [
      ['docs/guides/your-own-workload.md', 'billing.config.ts'],
      ['docs/guides/ci.md', 'kafka-trial.yml'],
    ] as const)
      expect(PAGES.get(page)).toContain(`\n${readFileSync(join(ROOT, 'examples', name), 'utf8')}\`\`\`\n`)
  })

  it('tell of every known issue', () => {
    for (const { id } of KNOWN_ISSUES)
      expect(PAGES.get('docs/reference/known-issues.md')).toMatch(new RegExp(`^\\| \\[?${id}\\b`, 'm'))
  })
})

/** Makes the sample reports of the site with the current build, so that they cannot become outdated. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ExitCode } from '../../src/base/exit-code.ts'
import { ROOT } from './markdown.ts'

/** `args` start a Node program that stores one failure. */
export const SAMPLES = [
  {
    name: 'lost-order',
    title: 'A service loses an order',
    text: 'A kafkajs service commits an offset before it writes to PostgreSQL, and is killed in between.',
    args: ['--import', './scripts/run-typescript.mjs', 'scripts/example.ts'],
    exitCode: ExitCode.Valid,
  },
  {
    name: 'kip-101',
    title: 'Kafka before KIP-101 loses an acknowledged record',
    text: 'Two brokers crash in turn, and the replicas truncate their logs to an outdated high watermark.',
    args: ['bin/trial.js', 'replay', 'test/corpus/kip-101-truncation-to-high-watermark.trial.json'],
    exitCode: ExitCode.Invalid,
  },
] as const

function run(args: readonly string[], expected: number): void {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })
  if (status !== expected) throw new Error(`node ${args.join(' ')} ended with ${status}:\n${stdout}${stderr}`)
}

/** On the site the manual has an address, so a report's references to it become links. */
const withLinks = (html: string): string =>
  html.replace(/(?<=data-docs>)kafka-trial\/([^<]+)\.md(#[\w-]+)/g, '<a href="../$1.html$2">How to fix it</a>')

/** The site has only the report, and not the page of its campaign. */
const withoutCampaign = (html: string): string => html.replace(/<a id="campaign"[^>]*>[^<]*<\/a>/, '')

export function writeSamples(content: string): void {
  const folder = join(content, 'public/reports')
  mkdirSync(folder, { recursive: true })
  for (const { name, args, exitCode } of SAMPLES) {
    // A report may print this path, so it must not name a folder of the machine that builds the site.
    const out = `reports/runs/site/${name}`
    rmSync(join(ROOT, out), { recursive: true, force: true })
    run([...args, '--out', out], exitCode)
    const latest = readFileSync(join(ROOT, out, 'latest'), 'utf8').trim()
    const report = readFileSync(join(ROOT, out, latest, 'report.html'), 'utf8')
    writeFileSync(join(folder, `${name}.html`), withLinks(withoutCampaign(report)))
  }
  // With a target, the browser opens the file instead of the site's router.
  const items = SAMPLES.map(
    ({ name, title, text }) => `- <a href="./reports/${name}.html" target="_blank">${title}</a>. ${text}`,
  )
  const guide = '[Investigating a failure](./docs/guides/investigating.md) explains how to read them.'
  writeFileSync(join(content, 'samples.md'), `# Sample reports\n\n${items.join('\n')}\n\n${guide}\n`)
}

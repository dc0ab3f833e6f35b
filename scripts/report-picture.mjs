/** Makes `docs/report.png`: the page of a stored failure of examples/billing, in Chromium. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import './run-typescript.mjs'

const { BILLING_PLAN, makeBillingProject } = await import('./browser/billing-project.ts')

const root = fileURLToPath(new URL('..', import.meta.url))
const out = mkdtempSync(join(tmpdir(), 'kafka-trial-picture-'))
try {
  const project = join(out, 'billing')
  makeBillingProject(project, 'Ada')
  // Unlike a replay, shrinking gives a token.
  const args = [join(root, 'bin/trial.js'), 'shrink', BILLING_PLAN, '--shrink-budget', '2', '--out', out]
  const run = spawnSync(process.execPath, args, { cwd: project, stdio: 'inherit' })
  if (run.status !== 1) throw new Error(`the plan shows no failure: exit code ${run.status}`)
  const page = pathToFileURL(join(out, readFileSync(join(out, 'latest'), 'utf8').trim(), 'report.html')).href
  const options = ['--headless', '--no-sandbox', '--disable-gpu', '--hide-scrollbars', '--virtual-time-budget=3000']
  const picture = join(root, 'docs/report.png')
  const shown = spawnSync(process.env.CHROMIUM ?? 'chromium', [
    ...options,
    '--disable-lcd-text',
    '--window-size=1440,900',
    `--screenshot=${picture}`,
    page,
  ])
  if (shown.status !== 0) throw new Error(`Chromium made no picture: ${shown.error ?? shown.stderr}`)
  // A palette makes the file much smaller.
  if (spawnSync('pngquant', ['--nofs', '--strip', '--force', '--output', picture, '128', picture]).status !== 0)
    console.error('the picture keeps all its colours: pngquant was not found')
} finally {
  rmSync(out, { recursive: true, force: true })
}

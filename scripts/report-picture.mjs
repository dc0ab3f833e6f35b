/** Makes `docs/report.png`: runs `npm run example` and takes a picture of its report in Chromium. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const out = mkdtempSync(join(tmpdir(), 'kafka-trial-picture-'))
try {
  const run = spawnSync('npm', ['run', 'example', '--', '--out', out], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (run.status !== 0) throw new Error(`the example found no failure: exit code ${run.status}`)
  const page = pathToFileURL(join(out, readFileSync(join(out, 'latest'), 'utf8').trim(), 'report.html')).href
  const options = ['--headless', '--no-sandbox', '--disable-gpu', '--hide-scrollbars', '--virtual-time-budget=3000']
  const picture = join(root, 'docs/report.png')
  const shown = spawnSync(process.env.CHROMIUM ?? 'chromium', [
    ...options,
    '--window-size=1360,1010',
    `--screenshot=${picture}`,
    page,
  ])
  if (shown.status !== 0) throw new Error(`Chromium made no picture: ${shown.error ?? shown.stderr}`)
} finally {
  rmSync(out, { recursive: true, force: true })
}

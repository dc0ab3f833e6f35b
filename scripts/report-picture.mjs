/** Makes `docs/report.png` in Chromium: the HTML report of `npm run example`. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const runs = join(root, 'reports/runs')
const picture = join(root, 'docs/report.png')

// On a terminal, the example would open the report in the user's browser.
const example = spawnSync('npm', ['run', 'example'], { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] })
process.stdout.write(example.stdout ?? '')
if (example.status !== 0) throw new Error(`npm run example has ended with exit code ${example.status}`)

const run = readFileSync(join(runs, 'latest'), 'utf8').trim()
const shown = spawnSync(process.env.CHROMIUM ?? 'chromium', [
  '--headless',
  '--no-sandbox',
  '--disable-gpu',
  '--hide-scrollbars',
  '--virtual-time-budget=3000',
  '--disable-lcd-text',
  '--window-size=1440,900',
  `--screenshot=${picture}`,
  pathToFileURL(join(runs, run, 'report.html')).href,
])
if (shown.status !== 0) throw new Error(`Chromium made no picture: ${shown.error ?? shown.stderr}`)
// A palette makes the file much smaller.
if (spawnSync('pngquant', ['--nofs', '--strip', '--force', '--output', picture, '128', picture]).status !== 0)
  console.error('the picture keeps all its colours: pngquant was not found')

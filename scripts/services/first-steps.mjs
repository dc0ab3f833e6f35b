/**
 * The first steps with a service that loses records: `trial init` and `trial run`, with no line written by hand.
 * The loss must be found, shrunk and told with the lines of the service; after the fix its token must be valid.
 */
import { readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { change, copyInstalled } from './install.mjs'
import { campaign, trial } from './trials.mjs'

const MAX_FAULTS = 2

/** @param count number of base seeds */
export async function firstSteps(installed, { fix, twin }, count) {
  const place = { ...installed, path: `${installed.path}-first-steps` }
  copyInstalled(`${installed.path}-twin`, place.path)
  rmSync(join(place.path, 'trial.config.ts'))
  const init = await timed(() => trial(place, ['init']))
  if (init.code !== 0) throw new Error(`trial init ended with ${init.code}\n${init.stdout}${init.stderr}`)
  const losses = []
  for (let index = 0; index < count; index++)
    losses.push(await findLoss({ ...place, seed: `${place.seed}-${index}` }, twin))
  change(place.path, fix)
  for (const { token } of losses) {
    const { code, stdout, stderr } = await trial(place, ['replay', token, '--no-report'])
    if (code !== 0) throw new Error(`after the fix, trial replay ended with ${code}\n${stdout}${stderr}`)
  }
  const seconds = losses.map(loss => loss.seconds).sort((a, b) => a - b)
  return (
    `init ${init.seconds} s; found, shrunk and told in ${seconds[Math.floor(count / 2)]} s ` +
    `(median of ${seconds.join(', ')}); faults ${losses.map(({ faults }) => faults).join(', ')}; valid after the fix`
  )
}

async function findLoss(place, { anomaly, file }) {
  const { failures, seconds } = await timed(() => campaign(place, ['--max-failures', '1']))
  const failure = failures.find(one => one.anomaly === anomaly)
  if (failure === undefined) throw new Error(`base seed ${place.seed}: ${anomaly} was not found`)
  const folder = join(place.path, dirname(failure.report))
  const read = name => readFileSync(join(folder, name), 'utf8')
  // This count includes messages that the network has lost or delayed at random.
  const faults = Number(JSON.parse(read('report.json')).story.sizes.find(({ what }) => what.startsWith('faults')).after)
  if (!(faults <= MAX_FAULTS)) throw new Error(`${folder}: shrinking left ${faults} faults`)
  const steps = read('report.html').match(/<li\b.*?<\/li>/gs)
  if (!steps.some(step => /commit/.test(step) && step.includes(`${file}:`)))
    throw new Error(`${folder}: the page does not name the line of the commit`)
  return { token: failure.token ?? join(folder, 'repro.trial.json'), faults, seconds }
}

async function timed(action) {
  const start = performance.now()
  const result = await action()
  return { ...result, seconds: Math.round((performance.now() - start) / 1000) }
}

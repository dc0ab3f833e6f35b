/** The locale of the machine does not reach a trial. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { emptyFolder, ENTRY, removeFolders, trialInNewProcess } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'

afterAll(removeFolders)

const TEXTS = `(date => JSON.stringify([
  (1234.5).toLocaleString(), 1234n.toLocaleString(), [1234.5].toLocaleString(), (1234.5).toLocaleString('zz'),
  (1234.5).toLocaleString([], { style: 'percent' }), (1234.5).toLocaleString('fr'),
  date.toLocaleString(), date.toLocaleDateString(), date.toLocaleTimeString(), String(date), date.toTimeString(),
  String(new Date(NaN)), 'i'.toLocaleUpperCase(), 'I'.toLocaleLowerCase(), ['ça', 'cb'].sort((a, b) => a.localeCompare(b)),
  Intl.NumberFormat().format(1234.5), new Intl.DateTimeFormat().format(date), new Intl.ListFormat().format(['a', 'b']),
  new Intl.RelativeTimeFormat().format(1, 'day'), new (class extends Intl.Collator {})().compare('ça', 'cb'),
  new Intl.PluralRules().constructor === Intl.PluralRules,
]))(new Date(1800000000000))`

const TZ = 'Europe/Berlin'

/** An expression that says whether the texts are those of a plain Node with this locale and time zone. */
function agreesWith(LC_ALL: string, zone = TZ): string {
  const env = { LC_ALL, TZ: zone }
  const expected = execFileSync(process.execPath, ['-p', TEXTS], { env, encoding: 'utf8' }).trim()
  return `(${TEXTS} === ${JSON.stringify(expected)} ? 'agrees' : ${TEXTS})`
}

it('gives programs, clients and checks their own locale on a Turkish machine', LONG, async () => {
  const cwd = emptyFolder()
  const english = agreesWith('en_US.UTF-8')
  const englishInUtc = agreesWith('en_US.UTF-8', 'UTC')
  writeFileSync(join(cwd, 'english.cjs'), `console.log('english', ${english}); process.exit()`)
  writeFileSync(join(cwd, 'german.cjs'), `console.log('german', ${agreesWith('de_DE.UTF-8')}); process.exit()`)
  writeFileSync(
    join(cwd, 'trial.config.ts'),
    `import { defineService, defineWorkload } from '${ENTRY}'
    const service = (name, more) => defineService({
      name, entry: name + '.cjs', env: { TZ: '${TZ}' }, restart: 'never', feeds: [{ name: 't', partitions: 1 }], ...more })
    let ofClient
    const own = defineWorkload({
      name: 'own', producers: 0, topics: [{ name: 't', partitions: 1 }], checkers: [],
      clients: { async format({ record }) { record('format', null).ok(ofClient = ${englishInUtc}) } },
      *check() { yield { anomaly: 'texts', title: 'client ' + ofClient + ', check ' + ${englishInUtc} } } })
    export default { workloads: [service('english'), service('german', { locale: 'de-DE' }), own] }`,
  )
  vi.stubEnv('LC_ALL', 'tr_TR.UTF-8').stubEnv('TZ', TZ)
  onTestFinished(() => void vi.unstubAllEnvs())
  const flags = '--seed d --seeds 1 --jobs 1 --faults none --sim-time 2s --no-shrink --no-report'.split(' ')
  const run = async (name: string) => (await trialInNewProcess(cwd, 'run', name, ...flags)).stdout
  expect(await run('english')).toContain('english agrees')
  expect(await run('german')).toContain('german agrees')
  expect(await run('own')).toContain('client agrees, check agrees')
})

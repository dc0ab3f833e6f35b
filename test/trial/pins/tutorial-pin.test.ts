/** The pin of the tutorial, lost-order.trial.json, against later versions of examples/billing. */
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { replayPin } from '../../../src/artifacts/replay-pin.ts'
import { findReproduction } from '../../../src/artifacts/reproduction.ts'
import { serviceIn } from '../../../src/service/workload/define-service.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { FIXED, STILL_WRONG } from './billing-versions.ts'

afterAll(removeFolders)

async function replayWith(source: string) {
  const folder = emptyFolder()
  for (const name of ['src', 'package.json'])
    cpSync(join('examples/billing', name), join(folder, name), { recursive: true })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, 'src/main.ts'), source)
  const billing = serviceIn(folder, {
    name: 'billing',
    entry: './src/main.ts',
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}' },
    feeds: [{ name: 'orders', value: (id: number) => ({ orderId: id, customer: 'customer', cents: 12 }) }],
    postgres: { migrations: resolve('examples/billing/migrations') },
  })
  const replayed = await replayPin(await findReproduction('test/trial/pins/lost-order.trial.json', [billing]), {
    home: 'test',
  })
  process.stderr.write(
    JSON.stringify([replayed.run.result.verdict, { ...replayed.pin, failed: 0 }, process.cpuUsage().user / 1e6]) + '\n',
  return replayed
}

describe('the pin of the tutorial', LONG, () => {
  it.each(Object.entries(STILL_WRONG))('fails with %s', async (_, source) => {
    const { run } = await replayWith(source)
    expect(run.finding).toMatchObject({ anomaly: 'never-handled', status: 'bad' })
    expect(run.result.faults).toHaveLength(2)
  })

  it.each(Object.entries(FIXED))('passes with %s', async (_, source) => {
    const { run, pin } = await replayWith(source)
    expect(run.result.verdict).toBe('valid')
    expect(pin?.runs).toBeGreaterThan(0)
  })
})

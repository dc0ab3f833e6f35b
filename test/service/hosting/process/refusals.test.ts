/** A statement that a trial refuses gets no response, so the process would wait for it until the limit of its start. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, ENTRY, realFolder, removeFolders } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'
import { requireNamespaces, trialOn } from './decoys.ts'

afterAll(removeFolders)

/** This file lies outside the project, where a process can still write. */
const WAITED = join(realFolder(), 'waited')
const DUMPS = String.raw`net.connect(6379).write('*2\r\n$4\r\nDUMP\r\n$1\r\na\r\n')
  setTimeout(() => fs.writeFileSync(${JSON.stringify(WAITED)}, ''), 30_000)`

it.skipIf(process.platform !== 'linux')('a refusal ends a run of real processes at once', LONG, async () => {
  await requireNamespaces()
  const folder = emptyFolder()
  const command = [process.execPath, '-e', DUMPS]
  const service = { name: 'dumps', command, instances: 1, feeds: [{ name: 'orders' }], redis: true }
  writeFileSync(
    join(folder, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify(service)})] }`,
  )
  const { code, output } = await trialOn({ decoys: [] }, folder, 'run', '--seed', 'a', '--faults', 'none')
  expect([code, output]).toEqual([64, expect.stringContaining('a service uses DUMP of Redis')])
  expect(existsSync(WAITED)).toBe(false)
})

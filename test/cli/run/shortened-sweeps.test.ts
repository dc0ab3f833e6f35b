/** Tests that even a quiet run warns if a setting gives a service with a `command` only a part of its sweep. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../run-cli.ts'

const command = [process.execPath, fileURLToPath(new URL('../../service/programs/real-copier.cjs', import.meta.url))]

afterAll(removeFolders)

function run(settings: object, ...words: string[]) {
  const cwd = emptyFolder()
  const services = ['a', 'b'].map(name => ({ name, command, feeds: [{ name: 'orders' }], instances: 1 }))
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    const workloads = ${JSON.stringify(services)}.map(one => defineService(one))
    export default { workloads, run: ${JSON.stringify(settings)} }`,
  )
  return trial(cwd, 'run', '-q', '--seed', 'a', '--jobs', '1', ...words)
}

it('warns about a shard from the settings, but not about a typed one', LONG, async () => {
  expect((await run({ shard: '1/2' }, '--print-config')).stderr).toMatch(/^warning: .*1\/2/m)
  expect(await run({}, '--print-config', '--shard', '1/2')).toMatchObject({ code: 0, stderr: '' })
})

it.skipIf(process.platform === 'win32')('warns if a sweep has used up its part of the time', LONG, async () => {
  const warning = expect.stringMatching(/^warning: a: .*--time/m)
  expect(await run({ time: '1ms' })).toMatchObject({ code: 2, stderr: warning })
})

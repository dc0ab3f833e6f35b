/** Which jar a Spring Boot service is started with. A shell script takes the place of `java`. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { UnpackedJar } from '../../../../src/service/runtime/process/unpacked-jar.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'
import { withSession } from './session.ts'

afterAll(removeFolders)

/** Its manifest names Spring's `JarLauncher`. */
const JAR = Buffer.from(
  'UEsDBBQAAAAAAA0YI178sVHoPwAAAD8AAAAUAAAATUVUQS1JTkYvTUFOSUZFU1QuTUZNYWluLUNsYXNzOiBvcmcuc3ByaW5nZnJhbWV3b3Jr' +
    'LmJvb3QubG9hZGVyLmxhdW5jaC5KYXJMYXVuY2hlcgpQSwECFAMUAAAAAAANGCNe/LFR6D8AAAA/AAAAFAAAAAAAAAAAAAAAgAEAAAAATUVU' +
    'QS1JTkYvTUFOSUZFU1QuTUZQSwUGAAAAAAEAAQBCAAAAcQAAAAAA',
  'base64',
)
const TOOL = 'BOOT-INF/lib/spring-boot-jarmode-tools-4.0.0.jar'
const JAVA = `#!/bin/sh
case "$2" in -jar) step=extract ;; app.jar) step=original ;; *) step=unpacked ;; esac
echo $step >> steps
[ $step = "$FAILS" ] && exit 1
[ $step = "$HANGS" ] && exec sleep 600
[ $step = extract ] && exec cp "$3" "$6"
[ -n "$PROGRAM" ] && exec "$NODE" "$PROGRAM"
exec "$NODE" -e "const [host, port] = process.env.KAFKA_BROKERS.split(',')[0].split(':')
  const apiVersions = Buffer.from('0000000a0012000000000001ffff', 'hex')
  require('net').connect(+port, host).once('data', () => console.log('running')).write(apiVersions)"`

function project(tool: string): string {
  const folder = emptyFolder()
  writeFileSync(join(folder, 'java'), JAVA, { mode: 0o755 })
  writeFileSync(join(folder, 'app.jar'), Buffer.concat([JAR, Buffer.from(tool)]))
  return folder
}

it.skipIf(process.platform === 'win32')('gives up unpacking at a signal, and lets a later run try again', async () => {
  const options = { command: ['./java', '-jar', 'app.jar'], cwd: project(TOOL), env: { PATH: process.env['PATH']! } }
  expect(await UnpackedJar.for(options, AbortSignal.abort())).toBeUndefined()
  const stop = new AbortController()
  const hanging = UnpackedJar.for({ ...options, env: { ...options.env, HANGS: 'extract' } }, stop.signal)
  await vi.waitUntil(() => readdirSync(options.cwd).includes('steps'), 60_000)
  stop.abort()
  expect(await hanging).toBeUndefined()
  expect(await UnpackedJar.for(options)).toBeDefined()
  expect(await UnpackedJar.for(options, stop.signal)).toBeDefined()
})

const stepsIn = (folder: string): string => readFileSync(join(folder, 'steps'), 'utf8').trim().replaceAll('\n', ' ')

async function startOnce(folder: string, java: string, FAILS: string, speedsUpStarts: boolean): Promise<void> {
  await withSession(
    { command: [java, '-jar', 'app.jar'], env: { FAILS, NODE: process.execPath }, instances: 1 },
    async ({ hosts, lines, start }) => {
      start(hosts[0]!)
      await vi.waitUntil(() => lines.length > 0, 60_000)
      expect(lines).toEqual(['running'])
    },
    { folder, speedsUpStarts },
  )
}

it.skipIf(process.platform === 'win32')('runs the command unchanged unless starts may be sped up', LONG, async () => {
  const folder = project(TOOL)
  // With this file the JDK could use a class archive, whose options would come before `-jar`.
  for (const name of ['bin', 'lib/server']) mkdirSync(join(folder, name), { recursive: true })
  writeFileSync(join(folder, 'lib/server/classes.jsa'), '')
  writeFileSync(join(folder, 'bin/java'), JAVA, { mode: 0o755 })
  await startOnce(folder, 'bin/java', 'nothing', false)
  expect(stepsIn(folder)).toBe('original')
})

it.skipIf(process.platform === 'win32').each([
  ['nothing', TOOL, 'extract unpacked unpacked'],
  ['extract', TOOL, 'extract original original'],
  ['unpacked', TOOL, 'extract unpacked original original'],
  ['nothing', 'no tool', 'original original'],
])('if %s fails, two runs of a jar with %s take the steps: %s', LONG, async (fails, tool, steps) => {
  const folder = project(tool)
  for (let run = 0; run < 2; run++) await startOnce(folder, './java', fails, true)
  expect(stepsIn(folder)).toBe(steps)
  expect(readdirSync(folder).sort()).toEqual(['app.jar', 'java', 'steps'])
})

describe.skipIf(process.platform === 'win32')('a service in a jar', LONG, () => {
  const PROGRAM = fileURLToPath(new URL('../../programs/real-copier.cjs', import.meta.url))
  const RUN = 'run --seed a --jobs 1 --faults cut --rounds 7 --no-risks'

  it.each([
    ['doctor', 'original', 2, /^original( original)*$/],
    [RUN, 'original', 2, /^original( original)*$/],
    [RUN, 'nothing', 0, /^(original )+extract( unpacked)+$/],
  ])('in `trial %s`, if %s fails, gives exit code %i', async (words, FAILS, code, steps) => {
    const folder = project(TOOL)
    const env = { FAILS, PROGRAM, NODE: process.execPath }
    const common = { name: 'a', feeds: [{ name: 'orders' }], instances: 1, allowed: ['handled-twice'] }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}\n` +
        `export default { workloads: [defineService(${JSON.stringify({ ...common, command: ['./java', '-jar', 'app.jar'], env })})] }`,
    )
    expect(await trial(folder, ...words.split(' '))).toMatchObject({ code })
    expect(stepsIn(folder)).toMatch(steps)
  })
})

/** While a trial without isolation runs, a process of another user tries each way into its databases. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { transformSync } from 'oxc-transform'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { portsFrom } from '../../../src/backend/served/free-ports.ts'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { GUARD } from '../../long.ts'
import type { Database, Target } from '../programs/database-logins.ts'

afterAll(removeFolders)

/** Under root, PostgreSQL runs as the second of them, `nobody`. */
const OTHER_USERS = [54_321, 65_534]
const SOCKETS = { postgres: 'PGSQL', redis: 'redis', mongodb: 'mongod', mysql: 'mysqld' }
const DATABASES = Object.keys(SOCKETS) as Database[]
const SOURCE = join(import.meta.dirname, '../programs/database-logins.ts')
const LOGINS = transformSync(SOURCE, readFileSync(SOURCE, 'utf8')).code

const SERVICE = `${LOGINS}
import kafkajs from 'kafkajs'
async function main() {
  const targets = JSON.parse(process.env.TARGETS)
  const body = JSON.stringify({ targets, logins: await Promise.all(targets.map(logIn)) })
  while ((await fetch('http://test.test/ready', { method: 'POST', body })).status !== 200)
    await new Promise(resolve => setTimeout(resolve, 200))
  const consumer = new kafkajs.Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'a' })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => fetch('http://a.test', { method: 'PUT', body: message.value }) })
}
main()`

/** The service waits for the file `go`. A simulated one would use up its virtual time, so its thread waits. */
const configOf = (service: object): string => `import { existsSync, writeFileSync } from 'node:fs'
import { defineService } from ${JSON.stringify(ENTRY)}
const service = ${JSON.stringify(service)}
function ready(call, response) {
  writeFileSync('ready', JSON.stringify({ ...call.json, pid: process.pid }))
  while (service.entry && !existsSync('go')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
  response.status = existsSync('go') ? 200 : 202
}
export default { workloads: [defineService({ ...service, responses: { 'POST test.test/ready': ready } })] }`

interface Ready {
  readonly pid: number
  readonly targets: readonly Target[]
  readonly logins: readonly string[]
}

/** @returns what the JSON reporter has written */
async function duringTrial(service: object, use: (ready: Ready) => void) {
  const cwd = emptyFolder()
  const usual = { name: 'a', instances: 1, feeds: [{ name: 'orders' }], redis: true, mongodb: true, mysql: true }
  symlinkSync(join(PACKAGE, 'node_modules'), join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'main.mjs'), SERVICE)
  writeFileSync(join(cwd, 'trial.config.mjs'), configOf({ ...usual, ...service }))
  let hasEnded = false
  const flags =
    '--config trial.config.mjs --faults none --conditions none --seed 1 --seeds 1 --jobs 1 --add-reporter json=result'
  const running = trial(cwd, 'run', ...flags.split(' ')).finally(() => (hasEnded = true))
  const read = (file: string) => JSON.parse(readFileSync(join(cwd, file), 'utf8'))
  try {
    await vi.waitUntil(() => hasEnded || existsSync(join(cwd, 'ready')), 120_000)
    const ready: Ready = await vi.waitFor(() => read('ready'))
    expect(ready.logins).toEqual(ready.targets.map(() => 'accepted'))
    use(ready)
  } finally {
    writeFileSync(join(cwd, 'go'), '')
    const { code, stdout, stderr } = await running
    expect.soft(code, stdout + stderr).toBe(0)
  }
  return read('result')
}

function logInAs(user: number, targets: readonly Target[]): readonly string[] {
  const script = `${LOGINS}
    process.setgroups([]); process.setgid(${user}); process.setuid(${user})
    console.log(JSON.stringify(await Promise.all(${JSON.stringify(targets)}.map(logIn))))`
  return JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { timeout: 20_000 }).toString(),
  )
}

function unlessGone<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}

/** The sockets on which this process and its descendants listen. One for TCP has no path. */
function listenersOf(root: number) {
  const all = readdirSync('/proc').flatMap(pid => unlessGone(() => [readFileSync(`/proc/${+pid}/stat`, 'latin1')]))
  const pids = [root]
  for (const pid of pids)
    for (const stat of all) if (stat.split(') ').at(-1)!.split(' ')[1] === `${pid}`) pids.push(Number.parseInt(stat))
  const rowsOf = (table: string) =>
    unlessGone(() => readFileSync(`/proc/net/${table}`, 'utf8').split('\n')).map(line => line.trim().split(/ +/))
  const listening = new Map<string, string>([
    ...['tcp', 'tcp6'].flatMap(rowsOf).flatMap(row => (row[3] === '0A' ? [[`socket:[${row[9]}]`, ''] as const] : [])),
    ...rowsOf('unix').flatMap(row => (row[3] === '00010000' ? [[`socket:[${row[6]}]`, row[7]!] as const] : [])),
  ])
  return pids.flatMap(pid =>
    unlessGone(() => readdirSync(`/proc/${pid}/fd`))
      .flatMap(fd => unlessGone(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)]))
      .flatMap(link => listening.get(link) ?? [])
      .map(path => ({ pid, path: path && resolve(readlinkSync(`/proc/${pid}/cwd`), path) })),
  )
}

function expectPrivateServers(listeners: readonly { readonly path: string }[], databases: readonly Database[]): void {
  const paths = [...new Set(listeners.map(({ path }) => path))]
  expect(paths).toHaveLength(databases.length)
  const targets = databases.map((name): Target => [name, { path: paths.find(path => path.includes(SOCKETS[name]))! }])
  expect(logInAs(0, targets)).toEqual(targets.map(() => 'accepted'))
  for (const user of OTHER_USERS) expect.soft(logInAs(user, targets), `${user}`).toEqual(targets.map(() => 'EACCES'))
}

// Only root can start a process as another user.
describe.skipIf(process.platform !== 'linux' || process.getuid!() !== 0)('another user', GUARD, () => {
  it('reaches neither the ports nor the real servers of a `command`', async () => {
    const fixed = await portsFrom(0, DATABASES.length, [])
    const given = DATABASES.flatMap((name, at) =>
      [`{${name}.port}`, fixed[at]].map(port => [name, { host: '127.0.0.1', port }]),
    )
    const service = {
      command: [process.execPath, 'main.mjs'],
      isolate: false,
      postgres: { server: 'postgres' },
      ports: Object.fromEntries(fixed.map((port, at) => [port, DATABASES[at]])),
      env: { TARGETS: JSON.stringify(given) },
    }
    const { passes } = await duringTrial(service, ({ pid, targets }) => {
      for (const user of OTHER_USERS) expect.soft(logInAs(user, targets)).toEqual(targets.map(() => 'ECONNRESET'))
      expect(logInAs(0, targets)).toEqual(targets.map(() => 'accepted'))
      const servers = listenersOf(pid).filter(one => one.pid !== pid || one.path !== '')
      expectPrivateServers(servers, DATABASES)
    })
    expect(passes[0].network).toMatchObject({ kind: 'open', refusedUsers: OTHER_USERS })
  })

  it('finds no port of an `entry`, and does not reach its real servers', async () => {
    const given = DATABASES.map((name, at) => [name, { host: name, port: [5432, 6379, 27_017, 3306][at] }])
    const env = { TARGETS: JSON.stringify(given), KAFKA_BROKERS: 'kafka:9092' }
    // Its PostgreSQL is PGlite, which has no socket.
    await duringTrial({ entry: './main.mjs', postgres: true, env }, ({ pid }) =>
      expectPrivateServers(listenersOf(pid), DATABASES.slice(1)),
    )
  })
})

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { channel } from 'node:diagnostics_channel'
import { expect, it } from 'vitest'
import { forgetProcesses, runningProcess } from '../../../../src/service/hosting/node/thread.ts'
import { folder, output, trial } from './programs.ts'

const ENDS: readonly (readonly [name: string, source: string, lines: readonly string[], end: string])[] = [
  [
    'nothing left to do',
    `process.on('beforeExit', code => { print('before', code); if (!globalThis.again) { globalThis.again = true; setTimeout(() => print('more'), 5) } })
     process.on('exit', code => print('exit', code)); process.exitCode = 3`,
    ['before 3', 'more', 'before 3', 'exit 3'],
    'exit code 3',
  ],
  [
    'exit inside async code',
    `(async () => { try { await null; process.exit(4) } catch { print('never seen'); await null; print('nor this') } })()
     process.on('exit', () => print('bye'))`,
    ['bye'],
    'exit code 4',
  ],
  [
    'an error in a stream without a listener',
    `const { Readable } = require('stream'); new Readable({ read() { this.destroy(new Error('broken')) } }).resume()`,
    [expect.stringContaining('Uncaught Error: broken') as string],
    'exit code 1, Error: broken',
  ],
  [
    'a rejection that nothing handles',
    `setTimeout(() => Promise.reject(new TypeError('lost')), 5); setInterval(() => {}, 5)`,
    [expect.stringContaining('Uncaught TypeError: lost') as string],
    'exit code 1, TypeError: lost',
  ],
  [
    'handlers for errors',
    `process.on('unhandledRejection', (reason, promise) => print('rejection', reason.message, promise instanceof Promise))
     process.on('uncaughtException', (error, origin) => print('exception', error.message, origin))
     process.on('warning', warning => print(warning.name, warning.message))
     Promise.reject(new Error('a')); setTimeout(() => { throw new Error('b') }); process.emitWarning('careful', 'OwnWarning')`,
    ['(node:4242) OwnWarning: careful', 'OwnWarning careful', 'rejection a true', 'exception b uncaughtException'],
    'exit code 0',
  ],
  [
    'a start that fails, with a handler',
    `import 'fs'
     process.on('uncaughtException', error => print('caught', error.message)); await Promise.reject(new Error('start'))`,
    ['caught start'],
    'exit code 0',
  ],
  [
    'a start that nothing can end',
    `import 'fs'
     process.on('exit', code => print('exit', code)); await new Promise(() => {})`,
    ['Warning: Detected unsettled top-level await', 'exit 13'],
    'exit code 13',
  ],
]

it.each(ENDS)('ends a process as Node does: %s', async (_name, source, lines, end) => {
  const { lines: written, run, end: endOf } = trial({ alone: source })
  await run()
  expect(written['alone']).toEqual(lines)
  expect(endOf('alone')).toBe(end)
})

it('lets a dead process do nothing more', async () => {
  const { lines, calls, simulation, run } = trial({
    alone: `
const fs = require('fs')
const work = async () => {
  for (let i = 0; ; i++) {
    try { await fetch('http://example.com/' + i) } catch {}
    try { fs.appendFileSync('/tmp/a', 'x'); console.log('works') } catch {}
    await null
  }
}
work()
setTimeout(() => { try { process.exit() } finally { fs.writeFileSync('/tmp/late', ''); print('late') } }, 100)`,
  })
  await run()
  const written = lines['alone']!.length
  const called = calls.length
  expect(written).toBeGreaterThan(2)
  await run()
  expect([lines['alone']!.length, calls.length]).toEqual([written, called])
  expect(lines['alone']).not.toContain('late')
  expect(simulation.machine('alone').disk.exists('tmp/late')).toBe(false)
})

it('keeps virtual time in every clock and timer', async () => {
  const lines = await output(`
const { performance, PerformanceObserver } = require('perf_hooks')
setTimeout(async () => {
  print(new Date().toISOString(), Date(), new Intl.DateTimeFormat('en-US', { dateStyle: 'short' }).format())
  print(Math.round(performance.now()), Math.round(new Event('x').timeStamp), process.uptime(), process.hrtime()[0])
  const signal = AbortSignal.timeout(1000)
  const start = Date.now()
  signal.addEventListener('abort', () => print(signal.reason.name, Date.now() - start, signal instanceof AbortSignal))
  await require('timers/promises').setTimeout(2000)
  performance.mark('a'); await new Promise(done => setTimeout(done, 50)); print(performance.measure('b', 'a').duration)
  print(require('vm').runInNewContext('Date.now()') - start, new Function('return Date.now()')() - start)
  console.time('t'); console.timeEnd('t')
  print(new Date(2020, 0).getTimezoneOffset(), new Date().constructor === Date, new Date(0) instanceof Date)
}, 5000)`)
  expect(lines).toEqual([
    '2023-11-14T22:13:25.000Z Tue Nov 14 2023 22:13:25 GMT+0000 (Coordinated Universal Time) 11/14/23',
    '5000 5000 5 5',
    'TimeoutError 1000 true',
    '50',
    '2050 2050',
    't: 0.000ms',
    '0 true true',
  ])
})

it('refuses what is not simulated when it is used, and names who asked', async () => {
  const lines = await output(`
const attempt = code => { try { code() } catch (error) { print(error.code) } }
const { Worker, isMainThread } = require('worker_threads')
class Own extends Worker {}
attempt(() => new Own('x.js'))
attempt(() => require('child_process').execSync('true'))
attempt(() => require('dgram').createSocket('udp4').bind(8125))
attempt(() => process.binding('fs'))
attempt(() => require('./addon.node'))
print(isMainThread, require('cluster').isPrimary, require('inspector').url())`)
  expect(lines.filter((_, index) => index % 2 === 0).slice(0, 4)).toEqual([
    expect.stringMatching(
      /^alone-\d+\.cjs asked for node:worker_threads \(Worker\), which the simulation does not offer: /,
    ),
    expect.stringContaining('asked for node:child_process (execSync)'),
    expect.stringContaining('asked for node:dgram (a socket that receives'),
    expect.stringContaining('asked for process.binding'),
  ])
  expect(lines.filter(line => line === 'ERR_NOT_SIMULATED')).toHaveLength(4)
  expect(lines.at(-1)).toBe('true true ')
})

it('sends datagrams for clients of metrics, which nobody receives', async () => {
  const source = `const socket = require('dgram').createSocket('udp4').unref()
socket.send('orders:1|c', 8125, 'statsd', (...all) => socket.close(() => print(all)))`
  expect(await output(source)).toEqual(['[null,10]'])
})

it('drops the subscribers of diagnostics channels of an ended process, which would keep its modules', async () => {
  const { lines, run } = trial({
    alone: `const channels = require('diagnostics_channel'), one = channels.channel('a')
one.subscribe(() => {}); print(one.name)`,
  })
  await run()
  const subscribed = channel(lines['alone']![0]!)
  expect(subscribed.hasSubscribers).toBe(true)
  forgetProcesses()
  expect(subscribed.hasSubscribers).toBe(false)
})

it('runs code of vm among the globals of the service', async () => {
  const lines = await output(`
const vm = require('vm')
const code = '[Date.now() - before, typeof setTimeout(() => {}).ref, process.pid, Math.random() === 0.5]'
global.before = Date.now()
Math.random = () => 0.5
print(vm.runInThisContext(code), new vm.Script(code).runInThisContext())
print(vm.compileFunction('return ' + code)(), vm.compileFunction('return a + b', ['a', 'b'])(1, 2))
print(vm.runInThisContext('(function (exports, require) { exports.a = require })').length)`)
  const seen = '[0,"function",4242,true]'
  expect(lines).toEqual([`${seen} ${seen}`, `${seen} 3`, '2'])
})

it('names the package that asked, wherever its code lies', async () => {
  const built = join(folder, 'node_modules/queue/dist')
  mkdirSync(built, { recursive: true })
  writeFileSync(join(built, 'index.js'), `exports.run = () => require('child_process').execSync('true')`)
  const lines = await output(`try { require('queue/dist').run() } catch {}`)
  expect(lines).toEqual([expect.stringMatching(/^queue asked for node:child_process/)])
})

it('keeps what a process changes from other processes', async () => {
  const source = (word: string) => `
print(typeof BigInt.prototype.toJSON, globalThis.shared, process.env.SHARED, process.listenerCount('SIGHUP'))
BigInt.prototype.toJSON = function () { return String(this) }
globalThis.shared = process.env.SHARED = '${word}'
process.on('SIGHUP', () => {})
Math.random = () => 1
setTimeout(() => print(shared, JSON.stringify(1n)), 100)`
  const first = trial({ one: source('one'), two: source('two') })
  await first.run()
  expect(first.lines['one']).toEqual(['undefined   0', 'one "1"'])
  expect(first.lines['two']!.at(-1)).toBe('two "1"')
  expect(await output(source('three'))).toEqual(['undefined   0', 'three "1"'])
  forgetProcesses()
  expect('toJSON' in BigInt.prototype).toBe(false)
})

it('keeps the context of AsyncLocalStorage', async () => {
  const lines = await output(`
const { AsyncLocalStorage } = require('async_hooks')
const storage = new AsyncLocalStorage(), net = require('net'), fs = require('fs')
const see = name => () => print(name, storage.getStore())
const server = net.createServer(socket => socket.end('x')).listen(80, () => {
  storage.run('here', async () => {
    setTimeout(see('timer'), 1); setImmediate(see('immediate')); process.nextTick(see('tick'))
    fs.readFile(__filename, see('file'))
    net.connect(80, 'localhost').on('data', see('data')).on('close', () => server.close())
    await null; see('promise')()
  })
})`)
  expect(lines.toSorted()).toEqual([
    'data here',
    'file here',
    'immediate here',
    'promise here',
    'tick here',
    'timer here',
  ])
})

it('no service runs any more after an error of the harness', async () => {
  const observer = {
    observe(event: { readonly kind: string }) {
      if (event.kind === 'process-stopped') throw new Error('harness')
    },
  }
  const { run } = trial({ alone: 'setTimeout(() => process.exit(), 5)' }, { simulation: { observers: [observer] } })
  await expect(run()).rejects.toThrow('harness')
  expect(runningProcess()).toBeUndefined()
})

it('keeps apart services that start together', async () => {
  const { lines, run, end } = trial({
    fails: `(async () => { await null; throw new Error('own') })()`,
    lives: `setTimeout(() => print('alive'), 100)`,
  })
  await run()
  expect([end('fails'), lines['lives']]).toEqual(['exit code 1, Error: own', ['alive']])
})

it('gives each service its own variables that are not declared', async () => {
  const source = (start: number) => `
print(typeof total, typeof globalThis.total)
total = ${start}; for (i = 0; i < 3; i++) total++
setTimeout(() => { total++; print(total, globalThis.total, i) }, 100)`
  const { lines, run } = trial({ one: source(10), two: source(20) })
  await run()
  expect(lines).toEqual({ one: ['undefined undefined', '14 14 3'], two: ['undefined undefined', '24 24 3'] })
  expect(await output(source(30))).toEqual(['undefined undefined', '34 34 3'])
  expect(Reflect.get(globalThis, 'total')).toBeUndefined()
})

it('lets a process that was paused go on after an await before its timers fire', async () => {
  const { lines, simulation, run, end } = trial({
    server: `require('net').createServer(socket => setTimeout(() => socket.end('answer'), 1000)).listen(80)`,
    client: `
const socket = require('net').connect(80, 'server')
const late = setTimeout(() => process.exit(1), 5000)
new Promise(done => socket.once('data', done)).then(async answer => {
  await null
  clearTimeout(late)
  print(String(answer))
})`,
  })
  await run(0.5)
  simulation.machine('client').pause()
  await run(10)
  simulation.machine('client').resume()
  await run()
  expect([lines['client'], end('client')]).toEqual([['answer'], 'exit code 0'])
})

it('finds a package from another folder, as resolve-from does for the command of knex', async () => {
  const lines = await output(`
    const Module = require('module')
    const paths = Module._nodeModulePaths(__dirname)
    const file = Module._resolveFilename('pg', { filename: __filename, paths })
    print(paths[0] === __dirname + '/node_modules', file === require.resolve('pg'))`)
  expect(lines).toEqual(['true true'])
})

it('requires by the names that a replaced _resolveFilename gives, as module-alias does', async () => {
  const lines = await output(`
    const Module = require('module')
    const usual = Module._resolveFilename
    Module._resolveFilename = (id, parent) => usual(id.replace('@db', 'pg'), parent)
    print(require('@db') === require('pg'))`)
  expect(lines).toEqual(['true'])
})

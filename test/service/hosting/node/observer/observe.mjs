/** Collects all that a service can learn about its machine, apart from Node's version and the last bits of `Math`. */
import { createHash } from 'node:crypto'
import constants from 'node:constants'
import dns from 'node:dns'
import { EventEmitter, once } from 'node:events'
import fs from 'node:fs'
import { createRequire } from 'node:module'
import net from 'node:net'
import os from 'node:os'
import path from 'node:path'
import { buffer } from 'node:stream/consumers'
import url from 'node:url'
import util from 'node:util'
import zlib from 'node:zlib'
import common from './common.cjs'

const require = createRequire(import.meta.url)
const stack = () => new Error('here').stack.split('\n').map(line => line.trim())
const nested = depth => (depth === 0 ? stack() : [depth].map(() => nested(depth - 1))[0])
const called = schedule => new Promise(done => schedule(() => done(stack())))
const hashOf = value => createHash('md5').update(JSON.stringify(value)).digest('hex')
const wrote = file => (fs.writeFileSync(file, 'x'), fs.readdirSync(path.dirname(file)))

function withSetting(limit, call) {
  const before = Error.stackTraceLimit
  Error.stackTraceLimit = limit
  const result = call()
  Error.stackTraceLimit = before
  return [before, result]
}

/** The emitters put more frames of Node between those of the service than its limit allows. */
function belowEvents(depth) {
  let result
  const emitter = new EventEmitter().once('event', () => (result = depth === 0 ? stack() : belowEvents(depth - 1)))
  emitter.emit('event')
  return result
}

class Order {
  constructor() {
    this.stack = stack()
  }

  static async later() {
    await Promise.resolve()
    return new Order().stack
  }
}

function callSites() {
  const before = Error.prepareStackTrace
  Error.prepareStackTrace = (_, sites) => sites.map(site => `${site.getFileName()}:${site.getLineNumber()}`)
  const { stack: sites } = new Error('here')
  Error.prepareStackTrace = before
  return sites
}

const PROBES = {
  'stack of a module': () => common.stack,
  'stack of a timer': () => called(setTimeout),
  'stack of a tick': () => called(process.nextTick),
  'stack of a file': () => called(done => fs.readFile('/data/none', done)),
  'stack of a socket': () => called(done => net.connect(1, 'localhost').on('error', done)),
  'stack of a class': async () => await Order.later(),
  'stack of eval': () => new Function('call', 'return call()')(stack).map(line => line.replace(/:\d+:\d+\)$/, ')')),
  'deep stack': () => nested(20),
  'stack below events': () => withSetting(4, () => belowEvents(5)),
  'no stack': () => withSetting(0, stack),
  'call sites': callSites,
  'stack of a system error': () => fs.promises.readFile('none').catch(error => error.stack.split('\n').slice(0, 2)),
  meta: () => [import.meta.url, import.meta.filename, import.meta.dirname, import.meta.resolve('./common.cjs')],
  module: () => common.module,
  resolve: () => [require.resolve('./common.cjs'), require(path.resolve('common.cjs')) === common],
  'import by URL': async () => (await import(url.pathToFileURL('common.cjs'))).default === common,
  'missing module': () => require('./none.cjs'),
  'missing import': () => import('./none.mjs'),
  process: () => [process.cwd(), process.argv, process.execPath, process.release, process.config, { ...process.env }],
  path: () => [path.join('a', 'b'), path.sep, path.delimiter, path.resolve('a'), path.relative('/data', 'a')],
  url: () => [url.fileURLToPath(import.meta.url), url.pathToFileURL('a b/').href],
  os: () => ['platform', 'arch', 'hostname', 'homedir', 'tmpdir', 'userInfo', 'release'].map(name => os[name]()),
  constants: () => [hashOf([os.constants, fs.constants]), constants.O_CREAT, constants.ECONNREFUSED, dns.ADDRCONFIG],
  'error names': () => [util.getSystemErrorName(-111), util.getSystemErrorMap().get(-2)],
  'refused connection': () => once(net.connect(1, 'localhost'), 'connect'),
  'used port': () => (net.createServer().listen(81).unref(), once(net.createServer().listen(81), 'listening')),
  'missing file': () => fs.readFileSync('none'),
  folders: () => ['/', '/etc', '/home', '/tmp', '..'].map(folder => fs.readdirSync(folder)),
  'file of the host': () => ['/etc/passwd', '/usr/bin', '/proc/self', 'C:\\Windows'].map(fs.existsSync),
  'wrong case': () => ['common.cjs', 'COMMON.cjs'].map(fs.existsSync),
  'real path': () => [fs.realpathSync('common.cjs'), fs.statSync('common.cjs').ino, fs.statSync('.').mtimeMs],
  writes: () => (fs.mkdirSync('out/deep', { recursive: true }), ['/data/a', '/tmp/b', 'out/deep/c'].map(wrote)),
  'numeric flags': () => fs.writeSync(fs.openSync('/data/flags', 64 | 1), 'x'),
  'stream of a URL': async () => (await buffer(fs.createReadStream(new URL('file:///data/a')))).toString(),
  gzip: async () =>
    [zlib.gzipSync('x'), await util.promisify(zlib.gzip)('x'), await buffer(zlib.createGzip().end('x'))].map(bytes =>
      bytes.toString('hex'),
    ),
  'restored settings': () => {
    const { prepareStackTrace, stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    Error.prepareStackTrace = () => ''
    Error.stackTraceLimit = stackTraceLimit
    Error.prepareStackTrace = prepareStackTrace
    return [Error.stackTraceLimit, nested(20).length]
  },
  'module in wrong case': () => require('./Common.cjs'),
  zone: () => [new Date(0).toString(), (1234.5).toLocaleString()],
}

export async function observe() {
  const seen = {}
  for (const [name, probe] of Object.entries(PROBES)) {
    try {
      seen[name] = await probe()
    } catch ({ message, code, errno, path: file, requireStack }) {
      seen[name] = { message, code, errno, file, requireStack }
    }
  }
  return seen
}

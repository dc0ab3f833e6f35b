/**
 * Expressions that must give the same value, or throw the same error, in Node and in a trial. They are listed by the
 * built-in that the simulation replaces. In each, `m` is that module or global. `builtins.test.ts` has the helpers.
 */
type Probes = Readonly<Record<string, readonly string[]>>

const SET_TIMER = [`m()`, `m('code')`]
const CLEAR_TIMER = [`m()`, `m(null)`, `m({})`, `m('x')`]
const AGENT = [`new m.Agent({ keepAlive: true, maxSockets: 2 }).maxSockets`]
const CLIENT = [`new m.ClientRequest({ path: '/a b' })`]
const UTIL = [`m.deprecate(x => x + 1, 'old')(1)`, `m.debuglog('probe').enabled`, `m.format('%d', 1)`]
const CONSOLE = [`m.assert(true)`, `typeof m.Console`, `m.time('probe')`]
const PROCESS = [
  `m.nextTick()`,
  `m.hrtime('x')`,
  `m.hrtime([1])`,
  `[m.hrtime().length, typeof m.hrtime.bigint(), typeof m.uptime()]`,
  `(m.env.PROBE = 1, m.env.PROBE)`,
  `m.kill(m.pid, 'SIGNONE')`,
  `Object.keys(m.memoryUsage())`,
  `new Promise(done => m.nextTick(done, 1))`,
]

export const MODULE_PROBES: Probes = {
  _http_agent: AGENT,
  _http_client: CLIENT,
  _http_server: [`m.STATUS_CODES[404]`],
  _tls_common: [`typeof m.createSecureContext()`],
  _tls_wrap: [`m.TLSSocket === require('tls').TLSSocket`],
  async_hooks: [
    `(store => store.run(1, () => sleep(1).then(() => store.getStore())))(new m.AsyncLocalStorage())`,
    `m.createHook({ init: 1 })`,
  ],
  console: CONSOLE,
  constants: [`[m.O_RDWR, m.ENOENT, m.SIGKILL, m.S_IFDIR, m.RSA_PKCS1_PADDING]`],
  crypto: [
    `[m.randomBytes(3).length, m.randomUUID().length, m.randomInt(4, 5)]`,
    ...[`-1`, `'3'`, `NaN`].map(size => `m.randomBytes(${size})`),
    ...[`5, 5`, `1.5`, `0, 2 ** 49`].map(range => `m.randomInt(${range})`),
    `m.randomFillSync(Buffer.alloc(2), 3)`,
    `promisify(m.pbkdf2)('a', 'b', 1, 4, 'sha1')`,
  ],
  dgram: [`m.createSocket('udp5')`, `new Promise(done => m.createSocket('udp4').close(done))`],
  diagnostics_channel: [
    `new Promise(done => (m.subscribe('probe', done), m.channel('probe').publish(1)))`,
    `m.channel(1)`,
  ],
  dns: [`promisify(m.lookup)('127.0.0.1')`, `m.lookup('127.0.0.1')`],
  'dns/promises': [`m.lookup('127.0.0.1', { all: true })`, `m.lookup('::1')`],
  fs: [
    `m.readFileSync(file('missing'))`,
    `m.readFileSync({})`,
    `(m.writeFileSync(file('a'), 'ab'), m.appendFileSync(file('a'), 'c'), m.readFileSync(file('a'), 'utf8'))`,
    `m.writeFileSync(file('a'), 'ab', { flag: 'wx' })`,
    `m.writeFileSync(file('a'), 5)`,
    `m.mkdirSync(file('a'))`,
    `m.readdirSync(file('a'))`,
    `m.closeSync(999)`,
    `(({ mtime }) => same(mtime, new Date(mtime)))(m.statSync(file('a')))`,
  ],
  'fs/promises': [
    `m.writeFile(file('c'), require('stream').Readable.from(['a', 'b'])).then(() => m.readFile(file('c')))`,
    `m.writeFile(file('c'), ['c', 'd']).then(() => m.readFile(file('c')))`,
    `m.stat(file('missing'))`,
    `m.rename(file('missing'), file('b'))`,
    `m.open(file('missing'), 'r')`,
  ],
  http: [
    ...AGENT,
    ...CLIENT,
    `m.get('ftp://127.0.0.1')`,
    `serving(m.createServer((_, out) => out.end('hi')), port =>
      once(m.get({ host: '127.0.0.1', port, agent: false }), 'response').then(([body]) => body.toArray()))`,
  ],
  https: [...AGENT, `m.get('http://127.0.0.1')`, `m.globalAgent.defaultPort`],
  module: [`m.isBuiltin('node:fs')`, `m.createRequire(__filename)('./missing')`, `m.createRequire('relative')`],
  net: [
    `m.connect({ host: '127.0.0.1', port: -1 })`,
    `m.connect({})`,
    `m.createServer().listen(70000, '127.0.0.1')`,
    ...[`-1`, `'5'`, `NaN`].map(ms => `void new m.Socket().setTimeout(${ms})`),
    ...[`() => {}`, `socket => socket.destroy()`, `socket => socket.end()`].map(close => `connectTwice(${close})`),
  ],
  os: [`m.EOL`, `[m.hostname(), m.totalmem(), m.uptime()].map(one => typeof one)`, `Object.keys(m.userInfo()).sort()`],
  path: [`[m.resolve('/a', '../b'), m.relative('/a', '/b'), m.posix === m]`, `m.resolve(1)`, `m.relative('/', 1)`],
  'path/posix': [`m === require('path')`],
  'path/win32': [`[m.join('a', 'b'), m.resolve('C:/a', 'b'), m === require('path').win32]`],
  perf_hooks: [`m.performance === performance`, `m.monitorEventLoopDelay().count`],
  process: [`m === process`],
  sys: UTIL,
  timers: [`m.setTimeout === setTimeout`, `m.promises === require('timers/promises')`],
  'timers/promises': [`m.setTimeout(1, 'value')`, `m.setImmediate(1, { signal: AbortSignal.abort() })`],
  tls: [`m.connect({ host: '127.0.0.1', port: -1 })`, `m.DEFAULT_MIN_VERSION`],
  tty: [`m.isatty(99)`],
  url: [`m.fileURLToPath(m.pathToFileURL('/a b#/'))`, `m.fileURLToPath('http://a')`, `m.pathToFileURL(1)`],
  util: UTIL,
  v8: [`same(m.deserialize(m.serialize([new Date(5)])), [new Date(5)])`, `m.serialize(() => {})`],
  vm: [`m.runInNewContext('a + 1', { a: 1 })`, `m.runInThisContext('Date') === Date`, `new m.Script('(')`],
  worker_threads: [`[m.isMainThread, m.parentPort]`, `(m.setEnvironmentData('a', 1), m.getEnvironmentData('a'))`],
  zlib: [`promisify(m.gunzip)(m.gzipSync('a'))`, `promisify(m.gunzip)('plain')`, `m.gzipSync(5)`],
}

export const GLOBAL_PROBES: Probes = {
  AbortSignal: [
    ...[`undefined`, `'5000'`, `NaN`, `-1`, `1.5`, `2 ** 32`, `0`].map(ms => `m.timeout(${ms}).aborted`),
    `(signal => sleep(20).then(() => signal.reason.name))(m.timeout(1))`,
  ],
  Atomics: [`m.wait(shared(), 0, 0, 1)`, `m.wait(shared(), 0, 1, 1)`, `m.wait([], 0, 0, 1)`],
  BroadcastChannel: [
    `(async (a, b) => {
      a.postMessage(new Date(5))
      const { data } = await new Promise(done => (b.onmessage = done))
      return a.close(), b.close(), same(data, new Date(5))
    })(new m('probe'), new m('probe'))`,
  ],
  CompressionStream: [`new m('zip')`],
  CustomEvent: [`new m('a', { detail: 1 }).detail`, `new m('a') instanceof Event`, `Object.keys(new m('a'))`],
  Date: [
    `[new m(5), m.UTC(2000), typeof m(), m.name, m.length]`,
    `new m(undefined).getTime()`,
    `new m().constructor === m`,
  ],
  DecompressionStream: [
    `new Response(new Blob(['a']).stream().pipeThrough(new CompressionStream('gzip'))` +
      `.pipeThrough(new m('gzip'))).text()`,
  ],
  Event: [`new m()`, `typeof new m('a').timeStamp`, `Object.keys(new m('a'))`],
  FinalizationRegistry: [`new m()`, `new m(() => {}).register(1)`, `new m(() => {}).unregister({})`],
  Function: [`m('a', 'return a + 1')(1)`, `m('(')`, `(() => {}) instanceof m`],
  Intl: [`m.DateTimeFormat('en', { timeZone: 'UTC' }).format(0)`, `new m.DateTimeFormat('en').format(NaN)`],
  JSON: [`m.stringify({ at: new Date(5) })`, `m.parse('{')`, `m.stringify(1n)`, `String(m)`],
  Math: [`m.random() < 1`, `[m.max(1, 2), m.PI, String(m)]`],
  MessageChannel: [
    `(async ({ port1, port2 }) => {
      port1.postMessage({ at: new Date(5) })
      const [data] = await once(port2, 'message')
      return port1.close(), same(data, { at: new Date(5) })
    })(new m())`,
    `new m().port1.postMessage(() => {})`,
    `(async ({ port1, port2 }, seen = []) => {
      const [kept, removed] = ['kept', 'removed'].map(name => () => seen.push(name))
      port2.addEventListener('message', kept), port2.addEventListener('message', removed)
      port2.removeEventListener('message', removed), port1.postMessage(1)
      return await once(port2, 'message'), port1.close(), seen
    })(new m())`,
  ],
  MessagePort: [`new MessageChannel().port1 instanceof m`],
  PerformanceObserver: [`new m(() => {}).takeRecords()`, `new m()`],
  Reflect: [`m.ownKeys({ a: 1 })`, `String(m)`],
  Temporal: [`m.Now.instant() instanceof m.Instant`],
  WeakRef: [`new m(Math).deref() === Math`, `new m(1)`, `Object.keys(new m(Math))`],
  WebAssembly: [`m.compile(new Uint8Array(1))`, `m.compile(Buffer.from('0061736d01000000', 'hex')).then(String)`],
  clearImmediate: [`m()`, `m(null)`, `(one => (m(one), one.hasRef()))(setImmediate(() => {}))`],
  clearInterval: CLEAR_TIMER,
  clearTimeout: CLEAR_TIMER,
  console: CONSOLE,
  crypto: [
    `m.getRandomValues(new Uint8Array(2)).length`,
    `m.getRandomValues(new Float32Array(1))`,
    `m.getRandomValues(new Uint8Array(65537)).length`,
    `m.subtle.digest('SHA-1', Buffer.alloc(0)).then(Buffer.from)`,
  ],
  eval: [`m('1 + 1')`, `m(5)`, `m('Date') === Date`],
  fetch: [
    `m('no address')`,
    `m('http://127.0.0.1', { signal: AbortSignal.abort() })`,
    `serving(require('http').createServer((_, out) => out.writeHead(404, { connection: 'close' }).end('no')), port =>
      m('http://127.0.0.1:' + port).then(async response => [response.status, await response.text()]))`,
  ],
  global: [`m === globalThis`],
  globalThis: [`m.Date === Date`, `String(m)`],
  navigator: [`typeof m.hardwareConcurrency`],
  performance: [
    `m.measure('a', 'missing')`,
    `m.measure('a', { start: 1, end: 3 }).duration`,
    `m.measure('a', { end: 3, duration: 1 }).startTime`,
    `(m.mark('b'), m.getEntriesByName('b', 'measure').length)`,
  ],
  process: PROCESS,
  queueMicrotask: [`m()`, `new Promise(m)`],
  sessionStorage: [`(m.setItem('a', 1), [m.getItem('a'), m.getItem('b'), m.length])`],
  setImmediate: [...SET_TIMER, `new Promise(done => m(done, 1))`, `m(() => {}).unref().ref().hasRef()`],
  setInterval: [...SET_TIMER, `m(() => {}, 5).close().hasRef()`],
  setTimeout: [...SET_TIMER, `new Promise(done => m(done, '1', 2))`, `m(() => {}, 1).unref().hasRef()`],
  structuredClone: [
    `same(m(new Date(5)), new Date(5))`,
    `m(new Date(5)).constructor === Date`,
    `(dates => same(m(dates), dates))({ a: [new Date(1)], b: new Map([[1, new Date(2)]]), c: new Set([new Date(3)]) })`,
    `(cycle => (cycle.self = cycle, same(m(cycle), cycle)))({ at: new Date(5) })`,
    `m()`,
    `m(() => {})`,
  ],
}

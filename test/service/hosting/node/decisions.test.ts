import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { builtinModules, isBuiltin } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { PURE_GLOBALS } from '../../../../src/service/hosting/node/builtins/scope.ts'
import { folder, output } from './programs.ts'

/** Those of Node 20; what later versions add. */
const MODULES = `_http_agent _http_client _http_common _http_incoming _http_outgoing _http_server _stream_duplex
_stream_passthrough _stream_readable _stream_transform _stream_wrap _stream_writable _tls_common _tls_wrap assert
assert/strict async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel dns dns/promises
domain events fs fs/promises http http2 https inspector inspector/promises module net os path path/posix path/win32
perf_hooks process punycode querystring readline readline/promises repl stream stream/consumers stream/promises stream/web
string_decoder sys timers timers/promises tls trace_events tty url util util/types v8 vm wasi worker_threads zlib
ffi sea sqlite test test/reporters`.split(/\s+/)

const GLOBALS =
  `AbortController AbortSignal Atomics Blob BroadcastChannel Buffer ByteLengthQueuingStrategy CompressionStream
CountQueuingStrategy Crypto CryptoKey CustomEvent DOMException Date DecompressionStream Event EventTarget File
FinalizationRegistry FormData Function Headers Intl Math MessageChannel MessageEvent MessagePort Performance PerformanceEntry
PerformanceMark PerformanceMeasure PerformanceObserver PerformanceObserverEntryList PerformanceResourceTiming ReadableStream
Reflect Request Response SubtleCrypto TextDecoder TextDecoderStream TextEncoder TextEncoderStream TransformStream URL
URLSearchParams WeakRef WebAssembly WritableStream atob btoa clearImmediate clearInterval clearTimeout console crypto fetch
global globalThis performance process queueMicrotask setImmediate setInterval setTimeout structuredClone
Iterator Navigator WebSocket navigator
AsyncDisposableStack CloseEvent DisposableStack Float16Array SuppressedError URLPattern EventSource`.split(/\s+/)

const LOOK = `
const known = name => {
  try { return typeof require('node:' + name) } catch (error) { return error.message }
}
for (const name of ${JSON.stringify(MODULES)}) print(name, known(name))
`

it('decides every module of Node', async () => {
  const lines = await output(LOOK)
  // Not every version has each of them.
  const present = lines.filter(line => isBuiltin(`node:${line.split(' ')[0]}`))
  expect(present.filter(line => !/ (?:object|function)$/.test(line))).toEqual([])
  expect(builtinModules.map(name => name.replace('node:', '')).filter(name => !MODULES.includes(name))).toEqual([])
})

it('decides every global of Node', async () => {
  const lines = await output(`print(${JSON.stringify(GLOBALS)}.filter(name => !(name in globalThis)))`)
  const missing = JSON.parse(lines[0]!) as string[]
  expect(missing.filter(name => name in globalThis)).toEqual([])
  const own = await output(`print(Object.getOwnPropertyNames(globalThis))`)
  const decided = new Set([...(JSON.parse(own[0]!) as string[]), ...PURE_GLOBALS])
  // The test runner adds globals, too.
  const file = join(folder, 'globals.cjs')
  writeFileSync(file, 'console.log(Object.getOwnPropertyNames(globalThis).join())')
  const { stdout } = await promisify(execFile)(process.execPath, [file])
  expect(
    stdout
      .trim()
      .split(',')
      .filter(name => !decided.has(name)),
  ).toEqual([])
})

it.runIf('Temporal' in globalThis)('gives Temporal.Now the clock of Date', async () => {
  const [names, ...times] = await output(`
    const { Now } = Temporal
    print(Object.getOwnPropertyNames(Now).sort().join(' '))
    print(Date.now())
    for (const time of [
      Now.instant(),
      Now.zonedDateTimeISO(),
      Now.plainDateTimeISO('Asia/Tokyo').toZonedDateTime('Asia/Tokyo'),
      Now.plainDateISO('UTC').toPlainDateTime(Now.plainTimeISO('UTC')).toZonedDateTime('UTC'),
    ]) print(time.epochMilliseconds)`)
  expect(names).toBe('instant plainDateISO plainDateTimeISO plainTimeISO timeZoneId zonedDateTimeISO')
  expect(times).toEqual(Array(5).fill(times[0]))
})

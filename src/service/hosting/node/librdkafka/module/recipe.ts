/** States how the module is built. Whatever can change the module belongs here, because the digest covers this. */
import { createHash } from 'node:crypto'
import { FUNCTIONS, PREFIX } from './functions.ts'
import type { Sources } from './sources.ts'

/** The optional packages that build the module, with their exact versions. */
export const COMPILERS = { '@yowasp/clang': '22.0.0-git20695-13', binaryen: '132.0.0' } as const

const EMULATED = ['signal', 'getpid', 'process-clocks']

export const COMPILE_FLAGS = [
  '-O1',
  '-w',
  '-std=gnu11',
  '-D_GNU_SOURCE',
  '-Iinclude',
  '-Isrc',
  '-include',
  'glue/posix.h',
  ...EMULATED.map(name => `-D_WASI_EMULATED_${name.toUpperCase().replace('-', '_')}`),
]

/** An older librdkafka lacks the functions that its client does not call, and the mock cluster stays undefined. */
export const LINK_FLAGS = [
  '-mexec-model=reactor',
  '-Wl,--allow-undefined',
  '-Wl,--strip-debug',
  '-Wl,--wrap=rd_kafka_toppar_retry_msgq',
  ...EMULATED.map(name => `-lwasi-emulated-${name}`),
  ...['malloc', 'free', '__stack_pointer'].map(name => `-Wl,--export=${name}`),
  ...FUNCTIONS.map(name => `-Wl,--export-if-defined=${PREFIX}${name}`),
]

/** Asyncify lets a thread leave its stack when it waits, and return to it later. */
export const ASYNCIFY_FLAGS = ['--asyncify', '--pass-arg=asyncify-imports@host.wait', '--optimize-level=1']

function digestOf(flags: readonly string[], files: Iterable<readonly [string, Buffer]>): string {
  const hash = createHash('sha256').update(JSON.stringify([COMPILERS, flags]))
  for (const [path, bytes] of files) hash.update(`${path}\0${bytes.length}\0`).update(bytes)
  return hash.digest('hex').slice(0, 12)
}

export const moduleDigest = (sources: Sources): string =>
  digestOf([...COMPILE_FLAGS, ...LINK_FLAGS, ...ASYNCIFY_FLAGS], sources)

/** @param inputs a C file and all headers */
export const objectDigest = (inputs: Sources): string => digestOf(COMPILE_FLAGS, inputs)

/** Gathers the C code of the module: librdkafka as npm has installed it with a client, and the glue in this folder. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { withSlashes } from '../../../../../base/files/native-path.ts'
import { PACKAGE } from '../../../../../base/package-folder.ts'

/** Maps the paths that the compiler sees to their contents. It is sorted, so every machine links in the same order. */
export type Sources = ReadonlyMap<string, Buffer>

const GLUE = 'src/service/hosting/node/librdkafka/module'

/** These need other libraries or systems, serve only librdkafka's tests, or are replaced by the glue. */
const LEFT_OUT =
  /^src\/(?:rdkafka_(?:ssl|sasl_(?:cyrus|scram|win32|oauthbearer_\w+)|zstd|plugin|mock\w*)|rd(?:http|dl|gz|hdrhistogram|unittest\w*)|regexp|tinycthread)\.c$/

/** posix.h declares what librdkafka uses of these. */
const EMPTY_HEADERS = [
  'threads.h',
  'pthread.h',
  'netdb.h',
  'zlib.h',
  'zstd.h',
  'openssl/evp.h',
  'sys/socket.h',
  'sys/wait.h',
  'netinet/in.h',
  'netinet/tcp.h',
  'arpa/inet.h',
]

const FEATURES = [
  'WITH_C11THREADS',
  'WITH_SNAPPY',
  'WITH_ZLIB',
  'WITH_ZSTD',
  'WITH_SASL_OAUTHBEARER',
  'HAVE_REGEX',
  'HAVE_STRNDUP',
  'HAVE_RAND_R',
  'HAVE_STRCASESTR',
  'HAVE_GETENTROPY',
  'HAVE_ATOMICS_32',
  'HAVE_ATOMICS_32_ATOMIC',
  'HAVE_ATOMICS_64',
  'HAVE_ATOMICS_64_ATOMIC',
]

/** Takes the place of the file that librdkafka's `configure` writes. */
const CONFIG = [
  ...FEATURES.map(name => `#define ${name} 1`),
  ...['', '32', '64'].map(bits => `#define ATOMIC_OP${bits}(A, B, P, V) __atomic_##A##_##B(P, V, __ATOMIC_SEQ_CST)`),
  '#define BUILT_WITH "WebAssembly"',
  '#define SOLIB_EXT ".so"',
  '',
].join('\n')

/** @param client the folder of the installed client */
export const librdkafkaFolder = (client: string): string => join(client, 'deps', 'librdkafka', 'src')

export function sourcesOf(client: string): Sources {
  const files: (readonly [string, Buffer])[] = [
    ...filesIn(librdkafkaFolder(client), 'src').filter(([path]) => !LEFT_OUT.test(path)),
    ...filesIn(join(PACKAGE, GLUE), 'glue'),
    ...EMPTY_HEADERS.map(name => [`include/${name}`, Buffer.alloc(0)] as const),
    ['include/config.h', Buffer.from(CONFIG)],
  ]
  return new Map(files.sort(([a], [b]) => (a < b ? -1 : 1)))
}

function filesIn(folder: string, prefix: string): (readonly [string, Buffer])[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter(name => /\.[ch]$/.test(name))
    .map(name => {
      const text = adapted(readFileSync(join(folder, name), 'latin1'))
      return [`${prefix}/${withSlashes(name)}`, Buffer.from(text, 'latin1')]
    })
}

/** These are all changes of librdkafka's source. */
const adapted = (text: string): string =>
  text
    // A checkout on Windows must give the same digest.
    .replaceAll('\r\n', '\n')
    // The compiler's file system does not follow `..`.
    .replace('"../config.h"', '"config.h"')
    // OAUTHBEARER needs OpenSSL only for base64, which the glue has.
    .replace('_UNSUPPORTED_OAUTHBEARER _UNSUPPORTED_SSL', '_UNSUPPORTED_OAUTHBEARER .unsupported = NULL')

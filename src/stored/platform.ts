/**
 * Names the platform and the version of Node that have recorded a run. V8's `Math` differs between them, so a user's
 * code may compute other values elsewhere.
 */

/** Tokens store positions in these lists, in four bits each. */
const SYSTEMS = ['another system', 'linux', 'darwin', 'win32', 'freebsd', 'openbsd', 'sunos', 'aix', 'android']
const PROCESSORS = ['another processor', 'x64', 'arm64', 'arm', 'ia32', 'ppc64', 's390x', 'riscv64', 'loong64']

const positionIn = (list: readonly string[], name: string): number => Math.max(0, list.indexOf(name))

/** The major version of Node, the system and the processor, in 16 bits. */
export const PLATFORM_BITS =
  (Number.parseInt(process.versions.node, 10) << 8) |
  (positionIn(SYSTEMS, process.platform) << 4) |
  positionIn(PROCESSORS, process.arch)

/** @returns such as `Node 20 on linux (x64)`; undefined for 0, which names no platform */
export function platformOf(bits: number): string | undefined {
  if (bits === 0) return undefined
  return `Node ${bits >> 8} on ${SYSTEMS[(bits >> 4) & 15] ?? SYSTEMS[0]} (${PROCESSORS[bits & 15] ?? PROCESSORS[0]})`
}

export const THIS_PLATFORM = platformOf(PLATFORM_BITS)!

/**
 * Refuses a Node that `engines` of package.json does not admit. Not compiled and without imports, so that it runs
 * before the build, and before any module that such a Node cannot load. `src/base/runtime/require-node.ts` does this for the
 * library.
 */

/** Prints an error and sets the exit code. @returns true if this Node is too old */
export function refusesNode() {
  const { node } = process.versions
  const [major, minor] = node.split('.').map(Number)
  if (major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)) return false
  process.stderr.write(
    `error: Kafka Trial needs Node 20 from 20.19, or 22.12 or newer; this is ${node}\nhint: see https://nodejs.org\n`,
  )
  process.exitCode = 64
  return true
}

/**
 * Patches MongoDB's driver so that any connection string works with the simulated MongoDB. The server cannot arrange
 * that alone: the driver expects it to know the password and the name of the replica set, and sends it neither.
 */
import { withSlashes } from '../../../../base/files/native-path.ts'

type Parse = (url: string, ...rest: readonly unknown[]) => Record<string, unknown>

const FILE = /\/node_modules\/mongodb[^/]*\/lib\/connection_string\.js$/

/** Patches the exports that this process has just loaded, if the file is the driver's connection_string.js. */
export function acceptAnyMongodbUrl(file: string, exported: unknown): void {
  if (!file.endsWith('connection_string.js') || !FILE.test(withSlashes(file))) return
  const module = exported as { parseOptions?: Parse }
  const { parseOptions } = module
  if (typeof parseOptions !== 'function') return
  module.parseOptions = (url, ...rest) => {
    const options = parseOptions(typeof url === 'string' ? url.replace(/^mongodb\+srv:/, 'mongodb:') : url, ...rest)
    delete options['credentials']
    delete options['replicaSet']
    return Object.assign(options, { tls: false, loadBalanced: false })
  }
}

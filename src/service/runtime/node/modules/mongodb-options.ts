/**
 * Lets any connection string reach the MongoDB of a trial. Its server cannot do that alone: the driver demands that it
 * proves to know the password, and that it names the replica set, and tells it neither.
 */
import { withSlashes } from '../../../../base/native-path.ts'

type Parse = (url: string, ...rest: readonly unknown[]) => Record<string, unknown>

const FILE = /\/node_modules\/mongodb[^/]*\/lib\/connection_string\.js$/

/** Changes the exports of this incarnation, if the file is that of the driver. */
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

/**
 * Imported first by the entries of the library: refuses a Node that `engines` of package.json does not admit. Node
 * links all modules before it runs this one, so they take what Node 20.0 lacks, such as `parseEnv`, from default
 * imports.
 */
import { TrialError } from '../trial-error.ts'

const { node } = process.versions
const [major = 0, minor = 0] = node.split('.').map(Number)
if (!(major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)))
  throw new TrialError(
    'usage',
    `Kafka Trial needs Node 20 from 20.19, or 22.12 or newer; this is ${node}`,
    'see https://nodejs.org',
  )

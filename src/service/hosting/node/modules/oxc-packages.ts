/** Loads the packages of oxc on first use, so that commands without a service start faster. Each has a native part. */
import { createRequire } from 'node:module'
import { TrialError } from '../../../../base/trial-error.ts'

interface OxcPackages {
  'oxc-parser': typeof import('oxc-parser')
  'oxc-resolver': typeof import('oxc-resolver')
  'oxc-transform': typeof import('oxc-transform')
}

const require = createRequire(import.meta.url)
let loaded: OxcPackages | undefined

/** @throws TrialError('config') when a package cannot be loaded */
export const oxcPackages = (): OxcPackages =>
  (loaded ??= {
    'oxc-parser': load('oxc-parser', () => require('oxc-parser')),
    'oxc-resolver': load('oxc-resolver', () => require('oxc-resolver')),
    'oxc-transform': load('oxc-transform', () => require('oxc-transform')),
  })

function load<T>(name: string, required: () => T): T {
  try {
    return required()
  } catch {
    throw new TrialError(
      'config',
      `Kafka Trial cannot load its package ${name} on ${process.platform}-${process.arch}`,
      'its native part is missing if the packages or the lock file come from another platform: ' +
        'delete node_modules and the lock file, and install again',
    )
  }
}

/** Prepares a test worker: its globals, its seed, and its variables, which the processes that tests start inherit. */
import '../../src/register.ts'
import fc from 'fast-check'

const SET_BY_VITEST = /^(?:VITEST.*|TEST|NODE_ENV|MODE|BASE_URL|DEV|PROD|SSR|FORCE_TTY)$/

/** The variables of the user's shell, for programs that reach a registry or must not notice that they run in a test. */
export const SHELL_ENV = Object.fromEntries(Object.entries(process.env).filter(([name]) => !SET_BY_VITEST.test(name)))

// With this variable Node parses all root certificates when it starts, which takes longer than the rest of its start.
delete process.env['NODE_EXTRA_CA_CERTS']

// The short tests must pass without namespaces, and their programs write only to temporary folders.
process.env['TRIAL_ALLOW_UNISOLATED'] = '1'

// A test that gates a commit must not fail by chance. `TEST_SEED` gives the property tests other cases.
fc.configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) })

/** All programs of `npm run bench:gate`. */
import type { Program } from './program.ts'
import { SERVICES } from './services.ts'
import { SUITES } from './suites.ts'

export const PROGRAMS: readonly Program[] = [...SERVICES, ...SUITES]

/** Tokens and plan files of version 0.1.0 do not say which of their faults fired. */
import { type Release, versionOf } from './releases.ts'

export const lacksUnfired = (release: Release | undefined): boolean => versionOf(release) === '0.1.0'

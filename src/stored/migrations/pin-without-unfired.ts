/** Tokens and plan files of version 0.1.0 do not say which of their faults fired, so none of them has to fire. */
import { type Release, versionOf } from './releases.ts'

/** @returns words for the warning about a fault that does not fire, or undefined if that makes the pin unknown */
export const whyFaultsMayMiss = (release: Release | undefined): string | undefined =>
  versionOf(release) === '0.1.0' ? 'it passes only because version 0.1.0 wrote it' : undefined

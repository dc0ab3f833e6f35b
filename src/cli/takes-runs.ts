/** Lets the arguments of a command be seeds or tokens in quotes, broken into several lines, or within pasted text. */
import type { Command } from 'commander'
import { pastedNames } from '../replay/pasted-names.ts'
import { readsNamesWith } from './arrange-words.ts'

/** @param count the number of runs that the command takes */
export const takesRuns = (command: Command, count = 1): Command =>
  readsNamesWith(command, operands => pastedNames(operands, count))

/** Builds the `command` that `trial init` writes: the program, and the flags that point it at a trial's servers. */

const flagName = (word: string): string => word.split('=')[0]!.replace(/^--/, '-')

/** @param flags the flags to add. A flag that the command already has keeps its value. */
export const startWords = (command: readonly string[], flags: readonly string[]): readonly string[] => [
  ...command,
  ...flags.filter(flag => !command.some(word => flagName(word) === flagName(flag))),
]

/** The `command` of a draft: the program, and the flags that lead it to the trial. */

const flagName = (word: string): string => word.split('=')[0]!.replace(/^--/, '-')

/** @param flags one that the command has already keeps its value */
export const startWords = (command: readonly string[], flags: readonly string[]): readonly string[] => [
  ...command,
  ...flags.filter(flag => !command.some(word => flagName(word) === flagName(flag))),
]

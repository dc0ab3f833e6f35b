/** Formats the lines in which `trial init` says what it has learned: a label, and the facts beside it. */

export const LABEL_WIDTH = 10

export const factLine = (what: string, texts: readonly string[]): readonly string[] =>
  texts.some(Boolean) ? [what.padEnd(LABEL_WIDTH) + texts.join(', ')] : []

/** @param names variables whose values in the project's files may be secret */
export const replacedFacts = (names: readonly string[], program?: string): readonly string[] =>
  factLine('replaced', [
    names.length === 0
      ? ''
      : `${names.join(', ')}${program === undefined ? '' : ` of ${program}`}: \`env\` has a made-up value, because yours may be ` +
        'secret. If the service needs yours, load it with `envFile`, and delete the variable from `env`',
  ])

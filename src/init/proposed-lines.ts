/**
 * Writes and finds the lines that `trial init` proposes. Such a line could hide a wrong result, so it stands in the
 * config as a comment until the user decides. The tries of `init` accept these lines as a user would, by removing `// `.
 */

export interface ProposedLine {
  /** The settings, as source code on one line. */
  readonly code: string
  /** What `init` has seen. */
  readonly saw: string
  /** Completes the sentence "This line hides ...". */
  readonly hides: string
}

const UNDECIDED = /^([ \t]*\/\/ To decide: (.*)\r?\n[ \t]*)\/\/ (.*), \/\/ hides (.*)$/gm

export const proposedText = ({ code, saw, hides }: ProposedLine): string =>
  `// To decide: ${saw.replace(/\s+/g, ' ')}\n// ${code}, // hides ${hides}`

export const withLinesAccepted = (config: string): string => config.replace(UNDECIDED, '$1$3, // hides $4')

export const withoutProposed = (field: string, config: string): string =>
  config.replace(new RegExp(`${UNDECIDED.source}\n`, 'gm'), (all, _start, _saw, code: string) =>
    code.startsWith(`${field}: `) ? '' : all,
  )

/** Returns the proposed lines that are still comments, with their numbers in the config. */
export const undecidedIn = (config: string): readonly (ProposedLine & { readonly line: number })[] =>
  [...config.matchAll(UNDECIDED)].map(({ 2: saw, 3: code, 4: hides, index }) => ({
    code: code!,
    saw: saw!,
    hides: hides!,
    line: config.slice(0, index).split('\n').length + 1,
  }))

/** The fields of a feed or request that excuse a missing or repeated result. */
const EXCUSES: Readonly<Record<string, Omit<ProposedLine, 'code'>>> = {
  checked: { saw: 'some or all records of {input} had no result', hides: 'every loss of these records' },
  filtered: { saw: 'some samples of {input} had no result', hides: 'that the service drops them' },
  deadLettered: { saw: 'some samples of {input} were dead-lettered', hides: 'that the service rejects valid input' },
  times: {
    saw: 'each input of {input} had several side effects in one sink',
    hides: 'work that is always repeated there',
  },
}

/**
 * Writes a field of a feed or request, as a proposal if it is an excuse.
 * @param input the topic or route
 */
export function inputField(input: string, field: string, value: string): string {
  const code = `${field}: ${value}`
  const excuse = excuseOf(input, field)
  return excuse === undefined ? code : proposedText({ code, ...excuse })
}

export function excuseOf(input: string, field: string): Omit<ProposedLine, 'code'> | undefined {
  const excuse = EXCUSES[field]
  return excuse && { saw: `without faults, ${excuse.saw.replace('{input}', () => input)}`, hides: excuse.hides }
}

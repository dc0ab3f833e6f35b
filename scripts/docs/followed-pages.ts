/** Which pages `npm run check -- docs` follows, and how much of each. */
import { markdownFiles } from './markdown.ts'
import { stepsOf } from './steps.ts'

export const README = 'README.md'
export const quickStarts = (): string[] => markdownFiles('docs/start')

/** The README comes last, because it may show the output of a command that runs in a quick start. */
export const followedPages = (): string[] => [...quickStarts(), README]

export const commandsOf = (text: string): string[] =>
  stepsOf(text).flatMap(step => ('command' in step ? step.command : []))

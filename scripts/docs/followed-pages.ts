/** Which pages `npm run test:e2e -- docs` follows, and how much of each. */
import { codeBlocks, markdownFiles } from './markdown.ts'
import { stepsOf } from './steps.ts'

export const README = 'README.md'
const quickStarts = (): string[] => markdownFiles('docs/start')
export const guides = (): string[] => markdownFiles('docs/guides')

export const followedPages = (): string[] => [...quickStarts(), README, ...guides()]

/** The text before the first `##` heading, which holds a guide's purpose and its first example. */
export function firstSection(page: string): string {
  const blocks = codeBlocks(page)
  const isCode = (at: number): boolean => blocks.some(({ start, code }) => at >= start && at < start + code.length)
  return page.slice(0, [...page.matchAll(/^## /gm)].find(({ index }) => !isCode(index))?.index)
}

/** What the first section of a guide lacks. */
export function missingFromOpening(page: string): ('purpose' | 'example' | 'output')[] {
  const section = firstSection(page)
  const commands = stepsOf(section).filter(step => 'command' in step)
  return [
    ...(/^# .+\n\n(?!```)\S/.test(section) ? [] : (['purpose'] as const)),
    ...(commands.length > 0 ? [] : (['example'] as const)),
    ...(commands.some(({ shown }) => /\w/.test(shown?.code ?? '')) ? [] : (['output'] as const)),
  ]
}

export const commandsOf = (text: string): string[] =>
  stepsOf(text).flatMap(step => ('command' in step ? step.command : []))

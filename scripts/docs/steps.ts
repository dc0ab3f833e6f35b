/**
 * What a reader of a page does, in order, as its code blocks say:
 *
 *   ```sh exit=1          commands, one a line or joined by `&&`; the exit code of the last one, by default 0
 *   ```text               the output of the command before it
 *   ```diff file=PATH     an edit of this file
 *   ```java file=PATH     a new file, in any language and any folder
 *   ```ts shows=PATH      a file that a command has written, in any language
 *   ```ts fields=TYPE     some fields of a published type, which test/docs.test.ts compiles
 *   ```yaml run=steps     a workflow of GitHub, whose steps with `run` are commands
 *   ```sh needs=java,mvn  programs beside Node that the page needs
 *   ```sh check=no        an illustration, which the reader does not run or save
 *
 * Each command runs in a shell of its own, and only `cd` carries over. All but the last of a block must end with 0.
 * Numbers, times and tokens may differ from the shown output, and shown-output.ts says how to shorten it. The check
 * `docs` in scripts/slow/checks.ts must list the programs that a page needs.
 */
import { parse } from 'yaml'
import { type CodeBlock, codeBlocks } from './markdown.ts'

export interface CommandStep {
  readonly command: string
  readonly exit: number
  shown?: CodeBlock
}

export interface FileStep {
  readonly file: string
  /** Gets the file's text, or nothing if there is no such file. */
  readonly change: (text: string) => string
}

export function stepsOf(page: string): (CommandStep | FileStep)[] {
  const steps: (CommandStep | FileStep)[] = []
  for (const block of codeBlocks(page)) {
    const { language, attributes, code } = block
    const { file, shows, run, exit = '0' } = attributes
    if (attributes.check === 'no') continue
    if (shows !== undefined) steps.push({ command: `cat ${shows}`, exit: 0, shown: block })
    if (file !== undefined) steps.push({ file, change: text => (language === 'diff' ? patched(text, code) : code) })
    else if (run === 'steps') steps.push(...commandsIn(scriptOfWorkflow(code), +exit))
    else if (shows !== undefined) continue
    else if (language === 'sh') steps.push(...commandsIn(code, +exit))
    else if (language === 'text') {
      const last = steps.at(-1)
      if (last === undefined || !('command' in last) || last.shown !== undefined)
        throw new Error(`no command belongs to this output:\n${code}`)
      last.shown = block
    } else if (language !== 'ts')
      throw new Error(`this block would go unchecked; give it file=PATH or check=no:\n${code}`)
  }
  return steps
}

function commandsIn(script: string, lastExit: number): CommandStep[] {
  const commands = script
    .replace(/ *\\\n */g, ' ')
    .split(/\n| && /)
    .map(line => line.replace(/(?:^|\s)#.*/, '').trim())
    .filter(line => line !== '')
  return commands.map((command, index) => ({ command, exit: index < commands.length - 1 ? 0 : lastExit }))
}

/** Returns the commands of a pull request. A shell cannot read GitHub's expressions. */
function scriptOfWorkflow(workflow: string): string {
  const { jobs } = parse(workflow) as { jobs: Record<string, { steps: { run?: string }[] }> }
  return Object.values(jobs)
    .flatMap(job => job.steps.flatMap(step => step.run ?? []))
    .join('\n')
    .replace(/\$\{\{ github\.event_name != 'schedule' && '([^']*)' \|\| '' \}\}/g, '$1')
}

export const programsNeededBy = (page: string): string[] =>
  codeBlocks(page).flatMap(({ attributes }) => attributes.needs?.split(',') ?? [])

function patched(text: string, diff: string): string {
  const side = (other: string): string => diff.replace(new RegExp(`^\\${other}.*\n`, 'gm'), '').replace(/^./gm, '')
  if (!text.includes(side('+'))) throw new Error(`the file does not have these lines:\n${side('+')}`)
  return text.replace(side('+'), () => side('-'))
}

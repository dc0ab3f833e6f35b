/**
 * Chooses the replay command to print. A person at a terminal gets the short id of a stored run in place of its token.
 * Pipes and CI get the command that works anywhere, because their reader may be on another machine.
 */
import { basename, dirname, resolve } from 'node:path'
import { isToken } from '../base/names/token-form.ts'
import { commandName, pathHere, trialCommand } from '../replay/shell-command.ts'
import { shortIdOf } from '../stored/run-folders/short-ids.ts'
import { DEFAULT_OUT } from '../replay/run-store/write-artifacts.ts'
import type { CliOutput } from './output.ts'

interface Replayable {
  readonly token: string | null | undefined
  /** The path of the HTML report, if there is one. */
  readonly report: string | null | undefined
}

type Reader = Pick<CliOutput, 'columns'>

/** The run must have a token or a report. */
export function replayCommand(run: Replayable, output: Reader): string {
  const { token, report } = run
  return trialCommand('replay', ...(shortArguments(run, output) ?? (token ? [token] : runArguments(report!))))
}

export const withReplayCommand = (text: string, run: Replayable, { columns }: Reader): string =>
  columns === undefined ? text : withShortCommand(text, run)

/** Shortens the replay command within a text. The flags after its token, such as `--config`, stay. */
export function withShortCommand(text: string, run: Replayable): string {
  const whole = ['replay', 'client']
    .map(name => `${commandName()} ${name} ${run.token}`)
    .find(one => text.includes(one))
  const short = whole === undefined ? undefined : storedArguments(run)
  return whole && short ? text.replaceAll(whole, () => trialCommand('replay', ...short)) : text
}

/** Tells a reader who sees only the short id how to get the token. */
export function printTokenHint(run: Replayable, output: CliOutput): void {
  const short = shortArguments(run, output)
  if (short !== undefined)
    output.note(`${output.style('dim', '  token   ')}${trialCommand('report', ...short, '--token')}`)
}

/** The arguments that stand for the token; undefined if the reader gets the token itself. */
const shortArguments = (run: Replayable, { columns }: Reader): string[] | undefined =>
  columns === undefined ? undefined : storedArguments(run)

function storedArguments({ token, report }: Replayable): string[] | undefined {
  if (!token || !report) return undefined
  return isToken(token) ? runArguments(report) : runArguments(report).with(0, shortIdOf(token))
}

/** The arguments by which commands find the stored run of this page. */
export function runArguments(report: string): string[] {
  const out = dirname(dirname(report))
  return [basename(dirname(report)), ...(resolve(out) === resolve(DEFAULT_OUT) ? [] : ['--out', pathHere(out)])]
}

/** Tries the service of a new config file, and says how it went. */
import { masked } from '../../base/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import { placeLines } from '../../trial/users/place-counts.ts'
import type { Output } from '../output.ts'
import { tryService } from '../../service/init/try-service.ts'

/** @returns false if the service does not work with this file */
export async function tellTry(file: string, output: Output): Promise<boolean> {
  output.progress('trying it once, without faults', true)
  let tried: Awaited<ReturnType<typeof tryService>>
  try {
    tried = await tryService(file)
  } catch (error) {
    tellError('could not try it', error, output)
    return false
  }
  const { verdict, records, sideEffects, finding, reason, log } = tried
  const start = 'tried it once, without faults'
  const works = verdict === 'valid' || finding?.anomaly === 'handled-twice'
  if (verdict === 'valid') output.line(`${start}: all ${records} records were processed`)
  else if (works)
    output.line(
      `${start}: it works, but may do its work twice. ${finding!.title} If that is right, set \`allowed\` in ${file}`,
    )
  else output.line(`${start}, and it does not work yet: ${finding?.title ?? reason ?? verdict}`)
  if (sideEffects !== undefined) for (const line of placeLines(sideEffects)) output.line(`  ${line}`)
  if (!works) tellLog(log, output)
  return works
}

export function tellError(what: string, error: unknown, output: Output): void {
  output.line(`${what}: ${masked(error instanceof Error ? error.message : String(error))}`)
  if (error instanceof TrialError && error.hint !== undefined) output.line(`hint: ${masked(error.hint)}`)
}

export function tellLog(log: readonly string[], output: Output): void {
  if (log.length === 0) return output.line('the service printed nothing')
  output.line('the service printed at last:')
  for (const line of log) output.line(`  ${line}`)
}

/** One value of `--reporter`: `name`, or `name=path`. */
import { checkWritable, isSameFile } from '../../base/files/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { oneOf } from '../suggest.ts'

/** @throws TrialError('usage') */
export function reporterSpec<Name extends string>(spec: string, names: readonly Name[]) {
  const at = spec.indexOf('=')
  const name = oneOf('reporter', at < 0 ? spec : spec.slice(0, at), names)
  const path = at < 0 ? undefined : spec.slice(at + 1)
  if (path === '')
    throw new TrialError(
      'usage',
      `reporter ${name} needs a path after '='`,
      `for example --reporter ${name}=results.${name}`,
    )
  if (path !== undefined) checkWritable(path)
  return { name, path }
}

type Path = string | undefined

/** @param needed the other files that the command reads or writes. @throws TrialError('usage') */
export function protectFiles(reporters: readonly { readonly path: Path }[], needed: readonly Path[]): void {
  for (const { path } of reporters)
    if (path !== undefined && needed.some(file => file && isSameFile(file, path)))
      throw new TrialError('usage', `a reporter would replace '${path}', which this command uses`, 'name another file')
}

/** Reads lists such as `pretty,json=out.json`. @throws TrialError('usage') */
export const reporterSpecs = <Name extends string>(lists: readonly string[], names: readonly Name[]) =>
  [...new Set(lists.flatMap(list => list.split(',')))].map(spec => reporterSpec(spec, names))

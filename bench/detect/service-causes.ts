/** Replays the stored plan of a faulty service, as written and with other error messages, and checks its report. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type CauseCode, isSymptom } from '../../checkers/catalogue/mistakes.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import type { FaultyService } from './faulty-services.ts'
import { install } from './service-search.ts'
import { linesOf, OTHER_WORDS, reworded } from './service-source.ts'

export interface Explanation {
  /** False: the plan no longer shows the mistake, and must be replaced. */
  readonly fails: boolean
  readonly causes: readonly CauseCode[]
  /** A step of the story names the statement with the mistake. */
  readonly hasLine: boolean
  /** The run has logged a reworded message. */
  readonly hasOtherWords: boolean
}

type Build = typeof import('../for-scripts.ts')

function rewordFiles(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.isDirectory() && entry.name !== 'node_modules') rewordFiles(path)
    else if (entry.name.endsWith('.js')) writeFileSync(path, reworded(path, readFileSync(path, 'utf8')))
  }
}

/** @param folder gets a copy of the service, and its failure as the terminal shows it */
export async function explainService(
  service: FaultyService,
  { build, folder, isReworded }: { readonly build: string; readonly folder: string; readonly isReworded: boolean },
): Promise<Explanation> {
  const { name, file, expected, mistake, option } = service
  const [first, last] = linesOf(mistake, file, readFileSync(join(service.folder, file), 'utf8'))
  install(service, { build, folder })
  if (isReworded) rewordFiles(folder)
  const trial = (await import(pathToFileURL(join(build, 'dist/bench/for-scripts.js')).href)) as Build
  const config = join(folder, 'trial.config.ts')
  if (option !== undefined)
    writeFileSync(config, readFileSync(config, 'utf8').replace('defineService({', `$& ${option},`))
  const token = readFileSync(join(PACKAGE, 'bench/detect/plans', `${name}.token`), 'utf8').trim()
  const reproduction = await trial.findReproduction(token, await trial.loadConfiguredWorkloads(config))
  const run = await trial.replayPlan(reproduction, { home: { config } })
  writeFileSync(join(folder, 'failure.txt'), `${trial.terminalDigest(run.model, null)}\n`)
  const { causes = [], whatHappened } = run.model.verdict
  const lines = Array.from({ length: last - first + 1 }, (_, at) => `${file}:${first + at}`)
  return {
    fails: run.finding !== undefined && expected.includes(run.finding.anomaly),
    causes: [...new Set(causes.map(({ code }) => code))],
    hasLine: whatHappened.some(({ source }) => source !== undefined && lines.includes(source)),
    hasOtherWords: trial.serviceOutput(run).some(line => line.includes(OTHER_WORDS)),
  }
}

/** A symptom names no mistake. */
export function truthOf(causes: readonly CauseCode[], service: FaultyService): 'true' | 'false' | 'absent' {
  const named = causes.filter(code => !isSymptom(code))
  if (named.length === 0) return 'absent'
  return named.every(code => service.causes.includes(code)) ? 'true' : 'false'
}

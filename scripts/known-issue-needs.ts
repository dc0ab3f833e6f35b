/**
 * `npm run generate:issue-needs -- [--budget N] [ID...]`: finds out what each known issue of Kafka needs. It shrinks a
 * stored plan that shows the issue, with its settings, and writes what is left into the catalogue.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import type { Finding } from '../checkers/contract.ts'
import { wholeNumber } from '../src/cli/suggest.ts'
import { ISSUE_NEEDS } from '../src/catalogue/known-issues/generated/needs.ts'
import type { IssueNeeds } from '../src/catalogue/known-issues/known-issue.ts'
import { KNOWN_ISSUES, type KnownIssue } from '../src/catalogue/known-issues/known-issues.ts'
import { KINDS_OF_NEEDS, kindOfNeeds, type Needs, needsText } from '../src/config/needs.ts'
import { needsOf } from '../src/plan/needs.ts'
import { runAttributed } from '../src/trial/attribution/attribute-findings.ts'
import { isOfMonitor } from '../src/trial/confirm/same-finding.ts'
import { readPlanFile } from '../src/stored/plans/plan-file.ts'
import { shrinkFailure } from '../src/trial/shrink-failure.ts'
import { findWorkload } from '../workloads/index.ts'

const FILE = fileURLToPath(new URL('../src/catalogue/known-issues/generated/needs.ts', import.meta.url))
const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { budget: { type: 'string', default: '250' } },
})
const shrinkBudget = wholeNumber('--budget', values.budget, 0, 1_000_000)
/** Most stored plans are small already, so most executions go to the settings. */
const BUDGETS = { shrinkBudget, settingsBudget: Math.floor(0.88 * shrinkBudget) }
/** For a plan whose budget ends before its settings are tested. */
const NOT_ESTABLISHED: Needs = { settings: [], actions: [], isUntested: true }

async function needsIn(name: string, id: string): Promise<IssueNeeds | undefined> {
  const { plan } = readPlanFile(fileURLToPath(new URL(`../test/corpus/${name}.trial.json`, import.meta.url)))
  const workload = findWorkload(plan.workload)!
  const result = await runAttributed(plan, workload, { coverage: false })
  const own = result.findings.filter(({ known }) => known?.fix === id)
  const finding: Finding | undefined = own.find(one => !isOfMonitor(one)) ?? own[0]
  if (finding === undefined) return undefined
  const options = { ...BUDGETS, coverage: false, keepsServers: true }
  const needs = needsOf((await shrinkFailure({ plan, workload, result, finding }, options)).plan, finding.anomaly)
  return {
    ...(needs ?? NOT_ESTABLISHED),
    plan: name,
    anomalies: [...new Set(own.map(({ anomaly }) => anomaly))].sort(),
  }
}

const rankOf = (needs: IssueNeeds): number => KINDS_OF_NEEDS.indexOf(kindOfNeeds(needs))

/** Of several plans, the one that needs least counts. */
async function leastNeedsOf({ id, plans = [] }: KnownIssue): Promise<IssueNeeds | undefined> {
  let least: IssueNeeds | undefined
  for (const name of plans) {
    const needs = await needsIn(name, id)
    if (needs !== undefined && (least === undefined || rankOf(needs) < rankOf(least))) least = needs
    if (least !== undefined && rankOf(least) === 0) break
  }
  return least
}

const foreign = wanted.find(id => !KNOWN_ISSUES.some(issue => issue.id === id))
if (foreign !== undefined) {
  console.error(`error: there is no known issue '${foreign}'\nhint: \`trial list fixes\` names them`)
  process.exit(64)
}
const all = { ...ISSUE_NEEDS }
const issues: readonly KnownIssue[] = KNOWN_ISSUES
const chosen = wanted.length === 0 ? issues : wanted.map(id => issues.find(issue => issue.id === id)!)
for (const issue of chosen.filter(({ plans }) => plans !== undefined)) {
  const needs = await leastNeedsOf(issue)
  console.log(`${issue.id}: ${needs === undefined ? 'FAILED: none of its plans shows it' : needsText(needs)}`)
  if (needs === undefined) process.exitCode = 1
  else all[issue.id] = needs
  const sorted = Object.fromEntries(issues.flatMap(({ id }) => (id in all ? [[id, all[id]]] : [])))
  const head = readFileSync(FILE, 'utf8').split(' = ')[0]
  writeFileSync(FILE, `${head} = ${JSON.stringify(sorted, null, 2)}\n`)
}

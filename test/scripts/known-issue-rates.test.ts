/** The comparison of how often known issues occur. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { isKnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import { countIssues, type IssueCounts, multipliedIssues } from '../e2e/known-issues/rates.ts'

it('counts an issue once in a trial', () => {
  expect(countIssues([['a', 'a', 'b'], [], ['a']])).toEqual({ trials: 3, issues: { a: 2, b: 1 } })
})

it('reports a rate that has multiplied, but neither chance nor a small rise', () => {
  const recorded = { trials: 2_000, issues: { rare: 1, lucky: 1, common: 300, flood: 40 } }
  const issues = { rare: 16, lucky: 6, common: 500, flood: 2_000, fresh: 10, seldom: 9 }
  expect(multipliedIssues(recorded, { trials: 2_000, issues })).toEqual(['rare', 'flood', 'fresh'])
})

it('compares campaigns of different sizes by their rates', () => {
  const recorded = { trials: 200, issues: { same: 10, more: 10 } }
  expect(multipliedIssues(recorded, { trials: 2_000, issues: { same: 100, more: 400 } })).toEqual(['more'])
})

it('records only issues of the catalogue', () => {
  const text = readFileSync(new URL('../known-issue-rates.json', import.meta.url), 'utf8')
  const ids = Object.values(JSON.parse(text) as Record<string, IssueCounts>).flatMap(mode => Object.keys(mode.issues))
  expect(ids).not.toEqual([])
  expect(ids.filter(id => !isKnownIssueId(id))).toEqual([])
})

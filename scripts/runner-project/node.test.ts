/** The suite in Node's own test runner, compiled to CommonJS by tsc. */
import { deepStrictEqual } from 'node:assert'
import { test } from 'node:test'
import { suite } from './suite'

suite(test, deepStrictEqual)

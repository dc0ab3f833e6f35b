/** The suite in vitest. */
import { expect, test } from 'vitest'
import { suite } from './suite'

suite(test, (actual, expected) => expect(actual).toStrictEqual(expected))

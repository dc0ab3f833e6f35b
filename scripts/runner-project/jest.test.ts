/** The suite in Jest, compiled to CommonJS by ts-jest, as in a NestJS project. */
import { expect, test } from '@jest/globals'
import { suite } from './suite'

suite(test, (actual, expected) => expect(actual).toStrictEqual(expected))

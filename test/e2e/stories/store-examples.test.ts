import { resolve } from 'node:path'
import { test } from 'tap'
import { checkClientExamples, checkEmbeddedExample } from '../client/examples.ts'

const pathOf = (name: string): string => resolve(`examples/store/${name}.ts`)

void test('settings reload and services find each other, under a killed leader', (t) =>
  checkClientExamples(t, pathOf))

void test('three copies of a program embed the store, and replace a killed leader', (t) =>
  checkEmbeddedExample(t, pathOf))

import { Environment, Optional } from '@marcbachmann/cel-js'
import { costOf, spend } from './budget.ts'
import { addresses } from './addresses.ts'
import { formats } from './formats.ts'
import { register } from './library.ts'
import { lists } from './lists.ts'
import { pairs } from './pairs.ts'
import { quantities } from './quantities.ts'
import { strings } from './strings.ts'
import { urls } from './urls.ts'
import { semver } from './semver.ts'
import { compiledOnce } from './compiled.ts'
import { metered } from './metered-rule.ts'
import { withPlainLoops } from './paired-loops.ts'

/** A compiled CEL expression. */
export type CelRule = (variables: Readonly<Record<string, unknown>>) => unknown

const environment = new Environment({
  unlistedVariablesAreDyn: true,
  homogeneousAggregateLiterals: false,
  enableOptionalTypes: true,
})
  .registerFunction('step(): bool', () => spend())
  .registerFunction('paid(V): V', (value: unknown) => {
    spend(costOf(value))
    return value
  })
// Rules may call `duration()` or `timestamp()` on a field that its `format` has already converted.
for (const type of ['Duration', 'Timestamp']) {
  const name = `google.protobuf.${type}`
  environment.registerFunction(`${type.toLowerCase()}(${name}): ${name}`, (value: unknown) => value)
}
for (const library of [addresses, formats, lists, pairs, quantities, strings, urls, semver]) {
  register(environment, library)
}

/** Compiles a CRD's validation rule. Throws if it does not parse or type-check. */
export const celRule = compiledOnce((text): CelRule => {
  const plain = withPlainLoops(text, environment.parse(text).ast)
  const rule = environment.parse(metered(plain, environment.parse(plain).ast))
  const { valid, error } = rule.check()
  if (!valid) throw error ?? new Error('the expression failed type checking')
  return rule
})

/** Wraps a value in a CEL optional; undefined becomes `optional.none()`. */
export function optional(value: unknown): unknown {
  return value === undefined ? Optional.none() : Optional.of(value)
}

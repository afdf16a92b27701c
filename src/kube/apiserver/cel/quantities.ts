import type { CelLibrary } from './library.ts'
import { parseQuantity } from '../../api/quantity.ts'

const NANO = 1_000_000_000n
const INT_MAX = 2n ** 63n - 1n

/** CEL's Quantity type. */
class Quantity {
  readonly nano: bigint

  constructor(nano: bigint) {
    this.nano = nano
  }

  get isInteger(): boolean {
    const whole = this.nano / NANO
    return this.nano % NANO === 0n && whole <= INT_MAX && whole >= -INT_MAX - 1n
  }
}

function quantityOf(text: string): Quantity {
  const quantity = parseQuantity(text)
  if (quantity !== undefined) return new Quantity(quantity.nano)
  throw new Error(
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
  )
}

function wholeOf(amount: Quantity): bigint {
  if (amount.isInteger) return amount.nano / NANO
  throw new Error('cannot convert value to integer')
}

function compare({ nano: a }: Quantity, { nano: b }: Quantity): bigint {
  return a === b ? 0n : a < b ? -1n : 1n
}

/** Kubernetes' quantity library. */
export const quantities: CelLibrary = {
  types: { Quantity },
  functions: {
    'quantity(string): Quantity': quantityOf,
    'isQuantity(string): bool': (text: string) => parseQuantity(text) !== undefined,
    'sign(Quantity): int': (one: Quantity) => compare(one, new Quantity(0n)),
    'Quantity.sign(): int': (one: Quantity) => compare(one, new Quantity(0n)),
    'Quantity.isLessThan(Quantity): bool': (a: Quantity, b: Quantity) => a.nano < b.nano,
    'Quantity.isGreaterThan(Quantity): bool': (a: Quantity, b: Quantity) => a.nano > b.nano,
    'Quantity.compareTo(Quantity): int': compare,
    'Quantity.isInteger(): bool': ({ isInteger }: Quantity) => isInteger,
    'Quantity.asInteger(): int': wholeOf,
    'Quantity.asApproximateFloat(): double': ({ nano }: Quantity) => Number(nano) / Number(NANO),
    'Quantity.add(Quantity): Quantity': (a: Quantity, b: Quantity) => new Quantity(a.nano + b.nano),
    'Quantity.add(int): Quantity': (a: Quantity, b: bigint) => new Quantity(a.nano + b * NANO),
    'Quantity.sub(Quantity): Quantity': (a: Quantity, b: Quantity) => new Quantity(a.nano - b.nano),
    'Quantity.sub(int): Quantity': (a: Quantity, b: bigint) => new Quantity(a.nano - b * NANO),
  },
  operators: { 'Quantity == Quantity': (a: Quantity, b: Quantity) => a.nano === b.nano },
}

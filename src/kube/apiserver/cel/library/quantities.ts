import { NANO, parseQuantity } from '../../../api/quantity.ts'
import { fail } from '../errors.ts'
import { compare } from '../run/equality.ts'
import { Opaque } from '../run/values.ts'
import { forTypes, type Library } from './overload.ts'

/** An amount in billionths. */
type Quantity = Opaque<bigint>

const TYPE = 'kubernetes.Quantity'
const SYNTAX = '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'

/** Kubernetes' quantity library. */
export function quantities(): Library {
  const sign = ({ data }: Quantity): bigint => BigInt(compare(data, 0n))
  return forTypes(TYPE, {
    'quantity(string): $': (text: string) => {
      const parsed = parseQuantity(text)
      return parsed
        ? quantity(parsed.nano)
        : fail(`quantities must match the regular expression '${SYNTAX}'`)
    },
    'isQuantity(string): bool': (text: string) => parseQuantity(text) !== undefined,
    'sign($): int': sign,
    '$.isLessThan($): bool': (a: Quantity, b: Quantity) => a.data < b.data,
    '$.isGreaterThan($): bool': (a: Quantity, b: Quantity) => a.data > b.data,
    '$.compareTo($): int': (a: Quantity, b: Quantity) => BigInt(compare(a.data, b.data)),
    '$.isInteger(): bool': isInteger,
    '$.asInteger(): int': (one: Quantity) =>
      isInteger(one) ? one.data / NANO : fail('cannot convert value to integer'),
    '$.asApproximateFloat(): double': ({ data }: Quantity) => Number(`${data}e-9`),
    '$.add($): $': (a: Quantity, b: Quantity) => quantity(a.data + b.data),
    '$.add(int): $': (a: Quantity, b: bigint) => quantity(a.data + b * NANO),
    '$.sub($): $': (a: Quantity, b: Quantity) => quantity(a.data - b.data),
    '$.sub(int): $': (a: Quantity, b: bigint) => quantity(a.data - b * NANO),
  })
}

/** A quantity as a value. */
export function quantity(nano: bigint): Quantity {
  return new Opaque(TYPE, String(nano), nano)
}

function isInteger({ data }: Quantity): boolean {
  return BigInt.asIntN(64, data / NANO) * NANO === data
}

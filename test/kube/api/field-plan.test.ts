import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { SchemaFieldTraversal } from '../../../src/kube/api/schema-field-traversal.ts'
import { typeSchema } from '../../../src/kube/api/types.ts'

const SEED = 26

test(`FieldPlan returns the steps for present or always-run fields in schema order (seed ${SEED})`, (t) => {
  const random = seededRandom(SEED)
  const fields = [...typeSchema('core.v1.PodSpec').byName.values()]
  t.ok(fields.length > 32, 'the fields need more than one word of bits')
  for (let round = 0; round < 50; round++) {
    const steps = fields.map((field) => ({ field, isAlways: random.below(5) === 0 }))
    const present = new Set(['unknown'])
    for (let count = random.below(40); count > 0; count--) {
      present.add(fields[random.below(fields.length)]?.name ?? '')
    }
    const object = Object.fromEntries([...present].map((name) => [name, null]))
    const due = steps.filter(({ field, isAlways }) => isAlways || present.has(field.name))
    const found = new SchemaFieldTraversal(steps).stepsFor(object)
    t.strictSame(
      found.map(({ field }) => field.name),
      due.map(({ field }) => field.name),
    )
  }
  t.end()
})

import { partOf, textIn, type Fields } from '../../fields.ts'
import { letterLabelProblem, subdomainProblem } from '../../names.ts'
import { invalidIf, required, type Problems, type TypeRules } from '../../problem.ts'

function specProblems(
  spec: Fields<'storagemigration.StorageVersionMigrationSpec'>,
  at: string,
): Problems {
  const wanted = partOf(spec, 'resource')
  const group = textIn(wanted, 'group')
  const resource = textIn(wanted, 'resource')
  const place = `${at}.resource.resource`
  return [
    ...(resource === ''
      ? [required(place, 'resource is required to be set')]
      : invalidIf(place, resource, letterLabelProblem(resource))),
    ...invalidIf(`${at}.resource.group`, group, group === '' ? undefined : subdomainProblem(group)),
  ]
}

/** By `package.Type`. */
export const migrationRules: TypeRules = {
  'storagemigration.StorageVersionMigrationSpec': specProblems,
}

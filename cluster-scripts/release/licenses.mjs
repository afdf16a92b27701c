// The licences of all that a release contains, as one text.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './checkout.mjs'

const section = (title, text) => `${'='.repeat(80)}\n${title}\n\n${text.trim()}\n`

export function licenseText(components) {
  return [
    section('Keelson', readFileSync(join(root, 'LICENSE'), 'utf8')),
    section(
      'Protocol and API definitions',
      'Those in proto/ and the types generated from them and from Kubernetes come from etcd,\n' +
        'Kubernetes, gRPC and the Container Storage Interface, under the Apache License above.',
    ),
    ...components.map(({ name, version, notice }) => section(`${name} ${version}`, notice)),
  ].join('\n')
}

import type { IngressClass } from '../../api/generated/networking.ts'
import { defaultClassName } from '../../api/objects/volumes.ts'
import { CLASS_ANNOTATION } from '../validation/kinds/network/ingresses.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'
import { partOf } from '../../api/json.ts'
import { annotationsIn } from '../../api/metadata.ts'

const CLASSES = 'ingressclasses/'
const MARKS = ['ingressclass.kubernetes.io/is-default-class']

/** Gives a new Ingress that names no class the newest default IngressClass. */
export const defaultIngressClass: AdmissionPlugin = {
  name: 'DefaultIngressClass',
  reads: [CLASSES],
  handles: (attributes) => isWriteOf(attributes, 'networking.k8s.io/ingresses', 'CREATE'),

  async mutate({ object: ingress }, lookup) {
    const spec = partOf(ingress, 'spec')
    if ('ingressClassName' in spec || CLASS_ANNOTATION in annotationsIn(ingress)) return ingress
    const classes = lookup.list(CLASSES) as unknown as IngressClass[]
    const ingressClassName = defaultClassName(classes, MARKS)
    if (ingressClassName === undefined) return ingress
    return { ...ingress, spec: { ...spec, ingressClassName } }
  },
}

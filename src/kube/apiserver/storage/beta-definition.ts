import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { objectsOf, partOf, withFields } from '../../api/json.ts'

/** kube-apiserver stores CustomResourceDefinitions in this version, which it no longer serves. */
export const BETA_DEFINITION = 'apiextensions.k8s.io/v1beta1'

/** Converts such a definition to v1. There the versions have what they all share here. */
export function definitionAsV1(definition: JsonObject): JsonObject {
  const spec = partOf(definition, 'spec')
  const versions = objectsOf(spec['versions']).map((version) => {
    const columns = version['additionalPrinterColumns'] ?? spec['additionalPrinterColumns']
    return withFields(version, {
      schema: version['schema'] ?? spec['validation'],
      subresources: version['subresources'] ?? spec['subresources'],
      selectableFields: version['selectableFields'] ?? spec['selectableFields'],
      additionalPrinterColumns: objectsOf(columns).map((column) =>
        withFields(column, { jsonPath: column['JSONPath'] }),
      ),
    })
  })
  const conversion = conversionAsV1(partOf(spec, 'conversion'))
  return withFields(definition, {
    apiVersion: 'apiextensions.k8s.io/v1',
    spec: withFields(spec, { versions, conversion }),
  })
}

function conversionAsV1(conversion: JsonObject): JsonValue {
  const { strategy = 'None', webhookClientConfig: clientConfig } = conversion
  const { conversionReviewVersions = [] } = conversion
  return clientConfig === undefined
    ? { strategy }
    : { strategy, webhook: { clientConfig, conversionReviewVersions } }
}

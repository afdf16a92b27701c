// A bill of materials in CycloneDX. `npm sbom --omit=dev` would miss the console's packages, and
// dependencies that a devDependency shares, such as @grpc/grpc-js.
import { license, version } from './checkout.mjs'

/** A component has a `name`, a `version` and a `purl`, and may have a `license` and a `hash`. */
function entryOf({ name, version, purl, license, hash }, type) {
  const licenses = license && [{ expression: license }]
  return { type, 'bom-ref': purl, name, version, purl, licenses, hashes: hash && [hash] }
}

/** `type` is CycloneDX's for the whole: `application` or `container`. */
export function sbomText(type, target, components) {
  const purl = `pkg:generic/keelson@${version}?arch=${target.debian}`
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: {
      timestamp: new Date().toISOString(),
      component: entryOf({ name: 'keelson', version, purl, license }, type),
    },
    components: components.map((one) => entryOf(one, 'library')),
    dependencies: [{ ref: purl, dependsOn: components.map((one) => one.purl) }],
  }
  return `${JSON.stringify(sbom, undefined, 2)}\n`
}

import { textOf } from '../../api/json.ts'
import { addressProblem, endpointAddress, networkProblem } from './kinds/addresses.ts'
import { labelKeyProblem, labelProblem, labelValueProblem, subdomainProblem } from './names.ts'
import { flowControlFieldRules } from './kinds/policy/flow-control.ts'
import { scheduleProblem } from './cron-schedule.ts'
import { signingRequestProblem } from './kinds/signing-request.ts'
import {
  nonNegativeQuantity,
  apiVersionProblem,
  atLeast,
  between,
  countOrAnyPercent,
  countOrPercent,
  dataKeyProblem,
  domainPathProblem,
  headerNameProblem,
  innerPathProblem,
  oneOf,
  ownPathProblem,
  portNameProblem,
  portNumber,
  portOrName,
  positiveInt,
  text,
  timeZoneProblem,
  variableNameProblem,
  type ValueRule,
} from './value-rules.ts'

const count = atLeast(0)
const weight: ValueRule = (value) => between(1, 100)(value) && 'must be in the range 1-100'
const OPERATORS = ['In', 'NotIn', 'Exists', 'DoesNotExist']
const NO_OPERATOR = 'not a valid selector operator'
const userId = between(0, 2_147_483_647)
const fileMode: ValueRule = (value) =>
  Number(value) >= 0 && Number(value) <= 0o777
    ? undefined
    : 'must be a number between 0 and 0777 (octal), both inclusive'
const aboveZero: ValueRule = (value) =>
  Number(value) > 0 ? undefined : 'must be greater than zero'

/** A range check with the autoscaler's own error texts. */
const seconds =
  (least: 0 | 1, most: number): ValueRule =>
  (value) =>
    Number(value) < least
      ? `must be greater than ${least === 1 ? '' : 'or equal to '}zero`
      : Number(value) > most
        ? `must be less than or equal to ${most}`
        : undefined

/** The rule for a field's value, or for each of its items, by `package.Type.field`. */
export const fieldRules: Readonly<Record<string, ValueRule>> = {
  'core.Container.name': text(labelProblem),
  'core.EphemeralContainer.name': text(labelProblem),
  'core.ContainerPort.name': text(portNameProblem),
  'core.ContainerPort.containerPort': portNumber,
  'core.ContainerPort.hostPort': portNumber,
  'core.EnvVar.name': text(variableNameProblem),
  'core.EnvFromSource.prefix': text(variableNameProblem),
  'core.ConfigMapKeySelector.key': text(dataKeyProblem),
  'core.SecretKeySelector.key': text(dataKeyProblem),
  'core.ConfigMapKeySelector.name': (name) => subdomainProblem(textOf(name)),
  'core.SecretKeySelector.name': (name) => subdomainProblem(textOf(name)),
  'core.ConfigMapEnvSource.name': text(subdomainProblem),
  'core.SecretEnvSource.name': text(subdomainProblem),
  'core.CSIVolumeSource.driver': text((name) => subdomainProblem(name.toLowerCase())),
  'core.HostPathVolumeSource.path': text((path) =>
    path.split('/').includes('..') ? "must not contain '..'" : undefined,
  ),
  'core.NFSVolumeSource.path': text((path) =>
    path.startsWith('/') ? undefined : 'must be an absolute path',
  ),
  'core.KeyToPath.key': text(dataKeyProblem),
  'core.Volume.name': text(labelProblem),
  'core.HTTPGetAction.port': portOrName,
  'core.TCPSocketAction.port': portOrName,
  'core.GRPCAction.port': portNumber,
  'core.HTTPHeader.name': text(headerNameProblem),
  'core.Probe.initialDelaySeconds': count,
  'core.Probe.timeoutSeconds': count,
  'core.Probe.periodSeconds': count,
  'core.Probe.successThreshold': count,
  'core.Probe.failureThreshold': count,
  'core.Probe.terminationGracePeriodSeconds': (value) =>
    Number(value) > 0 ? undefined : 'must be greater than 0',
  'core.ResourceRequirements.limits': nonNegativeQuantity,
  'core.ResourceRequirements.requests': nonNegativeQuantity,
  'core.PodSpec.activeDeadlineSeconds': positiveInt,
  'core.PodSecurityContext.fsGroup': userId,
  'core.PodSecurityContext.runAsGroup': userId,
  'core.PodSecurityContext.runAsUser': userId,
  'core.PodSecurityContext.supplementalGroups': userId,
  'core.SeccompProfile.localhostProfile': text(innerPathProblem),
  'core.SecurityContext.runAsGroup': userId,
  'core.SecurityContext.runAsUser': userId,
  'core.HostAlias.ip': text(addressProblem),
  'core.HostAlias.hostnames': text(subdomainProblem),
  'core.ConfigMapVolumeSource.defaultMode': fileMode,
  'core.DownwardAPIVolumeSource.defaultMode': fileMode,
  'core.ProjectedVolumeSource.defaultMode': fileMode,
  'core.SecretVolumeSource.defaultMode': fileMode,
  'core.DownwardAPIVolumeFile.mode': fileMode,
  'core.DownwardAPIVolumeFile.path': text(ownPathProblem),
  'core.KeyToPath.mode': fileMode,
  'core.KeyToPath.path': text(ownPathProblem),
  'core.PodSpec.hostname': text(labelProblem),
  'core.PodSpec.hostnameOverride': text(subdomainProblem),
  'core.PodSpec.subdomain': text(labelProblem),
  'core.PodSpec.nodeName': text(subdomainProblem),
  'core.PodSpec.serviceAccountName': text(subdomainProblem),
  'core.PodSpec.priorityClassName': text(subdomainProblem),
  'core.PodSpec.runtimeClassName': text(subdomainProblem),
  'core.PodDNSConfig.nameservers': text(addressProblem),
  'core.PodAffinityTerm.namespaces': text(labelProblem),
  'core.PodReadinessGate.conditionType': text(labelKeyProblem),
  'core.PodSchedulingGate.name': text(labelKeyProblem),
  'core.Taint.key': text(labelKeyProblem),
  'core.Toleration.key': text(labelKeyProblem),
  'core.NodeSelectorRequirement.key': text(labelKeyProblem),
  'core.NodeSelectorRequirement.operator': oneOf([...OPERATORS, 'Gt', 'Lt'], NO_OPERATOR),
  'core.TopologySpreadConstraint.minDomains': aboveZero,
  'core.TopologySpreadConstraint.maxSkew': aboveZero,
  'core.WeightedPodAffinityTerm.weight': weight,
  'core.PreferredSchedulingTerm.weight': weight,
  'core.EndpointAddress.ip': endpointAddress,
  'core.EndpointPort.name': text(labelProblem),
  'core.EndpointPort.port': portNumber,
  'core.EndpointPort.appProtocol': text(labelKeyProblem),
  'core.ReplicationControllerSpec.replicas': count,
  'core.ReplicationControllerSpec.minReadySeconds': count,
  'core.ServiceSpec.externalIPs': endpointAddress,
  'core.ServicePort.name': text(labelProblem),
  'core.ServicePort.port': portNumber,
  'core.ServicePort.targetPort': portOrName,
  'core.ServicePort.nodePort': portNumber,
  'core.ServicePort.appProtocol': text(labelKeyProblem),
  'core.ResourceQuotaSpec.hard': nonNegativeQuantity,
  'meta.LabelSelectorRequirement.key': text(labelKeyProblem),
  'meta.LabelSelectorRequirement.operator': oneOf(OPERATORS, NO_OPERATOR),
  'meta.LabelSelectorRequirement.values': text(labelValueProblem),
  'meta.OwnerReference.apiVersion': text(apiVersionProblem),
  'apps.ControllerRevision.revision': count,
  'apps.DeploymentSpec.replicas': count,
  'apps.DeploymentSpec.minReadySeconds': count,
  'apps.DeploymentSpec.revisionHistoryLimit': count,
  'apps.DeploymentSpec.progressDeadlineSeconds': count,
  'apps.RollingUpdateDeployment.maxSurge': countOrAnyPercent,
  'apps.RollingUpdateDeployment.maxUnavailable': countOrPercent,
  'apps.RollingUpdateDaemonSet.maxSurge': countOrPercent,
  'apps.RollingUpdateDaemonSet.maxUnavailable': countOrPercent,
  'apps.ReplicaSetSpec.replicas': count,
  'apps.ReplicaSetSpec.minReadySeconds': count,
  'apps.StatefulSetSpec.replicas': count,
  'apps.StatefulSetSpec.minReadySeconds': count,
  'apps.StatefulSetSpec.serviceName': text(labelProblem),
  'apps.StatefulSetSpec.podManagementPolicy': oneOf(
    ['OrderedReady', 'Parallel'],
    "must be 'OrderedReady' or 'Parallel'",
  ),
  'apps.StatefulSetOrdinals.start': count,
  'apps.RollingUpdateStatefulSetStrategy.partition': count,
  'apps.DaemonSetSpec.minReadySeconds': count,
  'apps.DaemonSetSpec.revisionHistoryLimit': count,
  'batch.JobSpec.managedBy': text(domainPathProblem),
  'batch.JobSpec.parallelism': count,
  'batch.JobSpec.completions': count,
  'batch.JobSpec.backoffLimit': count,
  'batch.JobSpec.backoffLimitPerIndex': count,
  'batch.JobSpec.maxFailedIndexes': count,
  'batch.JobSpec.activeDeadlineSeconds': count,
  'batch.JobSpec.ttlSecondsAfterFinished': count,
  'batch.PodFailurePolicyOnPodConditionsPattern.type': text(labelKeyProblem),
  'batch.SuccessPolicyRule.succeededCount': count,
  'batch.CronJobSpec.schedule': text(scheduleProblem),
  'batch.CronJobSpec.timeZone': text(timeZoneProblem),
  'batch.CronJobSpec.startingDeadlineSeconds': count,
  'batch.CronJobSpec.successfulJobsHistoryLimit': count,
  'batch.CronJobSpec.failedJobsHistoryLimit': count,
  'autoscaling.HorizontalPodAutoscalerSpec.minReplicas': atLeast(1),
  'autoscaling.HorizontalPodAutoscalerSpec.maxReplicas': atLeast(1),
  'autoscaling.HPAScalingPolicy.periodSeconds': seconds(1, 1800),
  'autoscaling.HPAScalingPolicy.value': aboveZero,
  'autoscaling.HPAScalingRules.stabilizationWindowSeconds': seconds(0, 3600),
  'autoscaling.HPAScalingRules.tolerance': nonNegativeQuantity,
  'autoscaling.ScaleSpec.replicas': count,
  'networking.IngressClassSpec.controller': text(domainPathProblem),
  'networking.IngressSpec.ingressClassName': text(subdomainProblem),
  'networking.IngressServiceBackend.name': text(labelProblem),
  'networking.ServiceBackendPort.number': portNumber,
  'networking.ServiceBackendPort.name': text(portNameProblem),
  'networking.IPBlock.cidr': text(networkProblem),
  'networking.NetworkPolicyPort.port': portOrName,
  'networking.NetworkPolicyPort.endPort': portNumber,
  'policy.PodDisruptionBudgetSpec.minAvailable': countOrPercent,
  'policy.PodDisruptionBudgetSpec.maxUnavailable': countOrPercent,
  'coordination.LeaseSpec.leaseDurationSeconds': (value) =>
    Number(value) > 0 ? undefined : 'must be greater than 0',
  'coordination.LeaseSpec.leaseTransitions': count,
  ...flowControlFieldRules,
  'core.PersistentVolumeClaimSpec.storageClassName': text(subdomainProblem),
  'core.PersistentVolumeClaimSpec.volumeAttributesClassName': text(subdomainProblem),
  'core.PersistentVolumeSpec.storageClassName': text(subdomainProblem),
  'core.PersistentVolumeSpec.volumeAttributesClassName': text(subdomainProblem),
  'node.RuntimeClass.handler': (value) => labelProblem(textOf(value)),
  'storage.StorageClass.provisioner': text((name) => labelKeyProblem(name.toLowerCase())),
  'certificates.CertificateSigningRequestSpec.request': text(signingRequestProblem),
  'discovery.Endpoint.hostname': text(labelProblem),
  'discovery.Endpoint.nodeName': text(subdomainProblem),
  'discovery.EndpointPort.appProtocol': text(labelKeyProblem),
  'discovery.EndpointPort.name': text(labelProblem),
}

/** Required fields that their type marks as optional, with the detail for the error. */
export const alsoRequired: Readonly<Record<string, string>> = {
  'core.Container.image': '',
  'core.EphemeralContainer.image': '',
  'core.ContainerPort.containerPort': '',
  'core.ConfigMapVolumeSource.name': '',
  'core.ConfigMapEnvSource.name': '',
  'core.SecretEnvSource.name': '',
  'core.SecretVolumeSource.secretName': '',
  'core.ExecAction.command': '',
  'core.EphemeralVolumeSource.volumeClaimTemplate': '',
  'core.PodAffinityTerm.topologyKey': 'can not be empty',
  'core.TopologySpreadConstraint.topologyKey': 'can not be empty',
  'core.ReplicationControllerSpec.template': '',
  'batch.PodFailurePolicyOnExitCodesRequirement.operator': 'valid values: ["In" "NotIn"]',
  'batch.PodFailurePolicyRule.action': 'valid values: ["Count" "FailIndex" "FailJob" "Ignore"]',
  'batch.SuccessPolicy.rules':
    'at least one rules must be specified when the successPolicy is specified',
  'core.NodeSelector.nodeSelectorTerms': 'must have at least one node selector term',
  'autoscaling.HorizontalPodAutoscalerSpec.maxReplicas': 'must be set and greater than 0',
  'meta.OwnerReference.apiVersion': 'must not be empty',
  'meta.OwnerReference.kind': 'must not be empty',
  'meta.OwnerReference.name': 'must not be empty',
  'meta.OwnerReference.uid': 'must not be empty',
  'networking.HTTPIngressPath.pathType': 'pathType must be specified',
  'networking.ServiceCIDRSpec.cidrs': 'at least one CIDR required',
  'apps.ControllerRevision.data': 'data is mandatory',
  'certificates.CertificateSigningRequestSpec.usages': '',
  'flowcontrol.PolicyRulesWithSubjects.subjects': 'subjects must contain at least one value',
  'flowcontrol.PriorityLevelConfigurationReference.name': 'must reference a priority level',
  'rbac.AggregationRule.clusterRoleSelectors':
    'at least one clusterRoleSelector required if aggregationRule is non-nil',
  'rbac.PolicyRule.verbs': 'verbs must contain at least one value',
}

/** Fields that their type marks as required, but that may be empty. */
export const mayBeEmpty: ReadonlySet<string> = new Set([
  // Checked with the rest of a webhook's `clientConfig`.
  'admissionregistration.ServiceReference.name',
  'admissionregistration.ServiceReference.namespace',
  // Checked with the rest of an admission policy.
  'admissionregistration.AuditAnnotation.valueExpression',
  'admissionregistration.ValidatingAdmissionPolicyBindingSpec.validationActions',
  'admissionregistration.Validation.expression',
  'admissionregistration.Variable.expression',
  'admissionregistration.Variable.name',
  'apiextensions.CustomResourceDefinitionSpec.versions',
  'apps.DaemonSetSpec.selector',
  'batch.PodFailurePolicy.rules',
  'batch.PodFailurePolicyOnExitCodesRequirement.values',
  'core.HTTPHeader.value',
  'core.Sysctl.value',
  'core.LimitRangeSpec.limits',
  'core.Event.involvedObject',
  'meta.GroupResource.group',
  'storage.CSINodeSpec.drivers',
])

/** Fields whose empty value is refused by their rule or their enum, not as missing. */
export const checkedWhenEmpty: ReadonlySet<string> = new Set([
  'core.ConfigMapKeySelector.name',
  'core.NodeSelectorRequirement.operator',
  'core.SecretKeySelector.name',
  'core.TopologySpreadConstraint.whenUnsatisfiable',
  'meta.LabelSelectorRequirement.operator',
  'node.RuntimeClass.handler',
])

/** Fields that a type rule checks, because Kubernetes reports them at another path. */
export const checkedByParent: ReadonlySet<string> = new Set([
  'apps.DaemonSetUpdateStrategy.type',
  'apps.DeploymentStrategy.type',
  'apps.StatefulSetUpdateStrategy.type',
  'core.PodOS.name',
  'core.ServiceAccountTokenProjection.path',
  'core.PersistentVolumeClaimSpec.accessModes',
  'core.PersistentVolumeSpec.accessModes',
  'rbac.ClusterRoleBinding.roleRef',
  'rbac.RoleBinding.roleRef',
  'rbac.Subject.kind',
  'core.LimitRangeItem.type',
  'core.ResourceQuotaSpec.scopes',
  'core.ScopeSelector.matchExpressions',
  'storage.StorageClass.reclaimPolicy',
])

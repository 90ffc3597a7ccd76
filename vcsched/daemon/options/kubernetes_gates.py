"""Kubernetes' feature gates, each with the minor version from which it is on by default (as of 1.38.0-rc.0).

A gate that was on for a while and is off in 1.38 counts as off in all versions. Gates that vcsched does not read are
listed too, so that it can tell them from misspelt names.
"""

from collections.abc import Mapping
from types import MappingProxyType

_ON_FROM: Mapping[int, str] = {
    0: """
        AllowServiceExternalIPs KubeProxyIPVS StatefulSetSemanticRevisionComparison
    """,
    12: """
        RotateKubeletServerCertificate
    """,
    15: """
        StorageVersionHash
    """,
    16: """
        APIResponseCompression
    """,
    20: """
        ExecProbeTimeout WinOverlay
    """,
    21: """
        GracefulNodeShutdown
    """,
    22: """
        LogarithmicScaleDown PodDeletionCost
    """,
    23: """
        CPUManagerPolicyBetaOptions CPUManagerPolicyOptions
    """,
    24: """
        AnyVolumeDataSource GracefulNodeShutdownBasedOnPodPriority OpenAPIEnums
    """,
    26: """
        APIServerIdentity NodeInclusionPolicyInPodTopologySpread
    """,
    27: """
        APIServerTracing KubeletTracing MatchLabelKeysInPodTopologySpread PodSchedulingReadiness
    """,
    28: """
        SELinuxMountReadWriteOncePod TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions
    """,
    29: """
        JobBackoffLimitPerIndex JobPodReplacementPolicy PodReadyToStartContainersCondition
        SeparateTaintEvictionController SidecarContainers UnauthenticatedHTTP2DOSMitigation
    """,
    30: """
        CRDValidationRatcheting ContainerCheckpoint ImageMaximumGCAge NodeSwap PodLifecycleSleepAction
        ServiceAccountTokenJTI ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo
        StorageNamespaceIndex StructuredAuthenticationConfiguration TranslateStreamCloseWebsocketRequests
    """,
    31: """
        ConsistentListFromCache CustomResourceFieldSelectors JobSuccessPolicy KubeletCgroupDriverFromCRI
        KubeletSeparateDiskGC MatchLabelKeysInPodAffinity NFTablesProxyMode PortForwardWebsockets
        RecursiveReadOnlyMounts ReloadKubeletServerCertificateFile ResilientWatchCacheInitialization
        RetryGenerateName ServiceAccountTokenNodeBinding
    """,
    32: """
        AnonymousAuthConfigurableEndpoints AuthorizeNodeWithSelectors AuthorizeWithSelectors BtreeWatchCache
        JobManagedBy RecoverVolumeExpansionFailure RelaxedEnvironmentVariableValidation
        SchedulerQueueingHints SystemdWatchdog
    """,
    33: """
        AggregatedDiscoveryRemoveBetaType AllowParsingUserUIDFromCertAuth DRAResourceClaimDeviceStatus
        DeclarativeValidation DisableCPUQuotaWithExclusiveCPUs DisableNodeKubeProxyVersion
        InPlacePodVerticalScaling KubeletFineGrainedAuthz MultiCIDRServiceAllocator OrderedNamespaceDeletion
        PodLifecycleSleepActionAllowZero ProcMountType RelaxedDNSSearchValidation RemoteRequestHeaderUID
        SELinuxChangePolicy SchedulerAsyncPreemption SchedulerPopFromBackoffQ
        ServiceAccountNodeAudienceRestriction StreamingCollectionEncodingToJSON
        StreamingCollectionEncodingToProtobuf SupplementalGroupsPolicy UserNamespacesSupport WinDSR
    """,
    34: """
        DRAAdminAccess DRAPrioritizedList DRASchedulerFilterTimeout DetectCacheInconsistency
        DisableAllocatorDualWrite DynamicResourceAllocation ExternalServiceAccountTokenSigner KubeletPSI
        KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesListUseActivePods
        KubeletServiceAccountTokenForCredentialProviders ListFromCacheSnapshot
        MatchLabelKeysInPodTopologySpreadSelectorMerge PodLevelResources PodObservedGenerationTracking
        PreferSameTrafficDistribution PreventStaticPodAPIReferences SizeBasedListCostEstimate
        StructuredAuthenticationConfigurationEgressSelector TokenRequestServiceAccountUIDValidation
        VolumeAttributesClass WatchList WindowsGracefulNodeShutdown
    """,
    35: """
        AuthorizePodWebsocketUpgradeCreatePermission CSIServiceAccountTokenSecrets
        ClearingNominatedNodeNameAfterBinding ContainerRestartRules DeploymentReplicaSetTerminatingReplicas
        EnvFiles HPAConfigurableTolerance HostnameOverride ImageVolume KubeletCrashLoopBackOffMax
        KubeletEnsureSecretPulledImages MutableCSINodeAllocatableCount NominatedNodeNameForExpectation
        OpportunisticBatching PodTopologyLabelsAdmission StructuredAuthenticationConfigurationJWKSMetrics
    """,
    36: """
        CRDObservedGenerationTracking ComponentFlagz ComponentStatusz ConstrainedImpersonation
        CustomCPUCFSQuotaPeriod DRAConsumableCapacity DRADeviceBindingConditions DRADeviceTaints
        DRAExtendedResource DRAPartitionableDevices DRAResourceClaimGranularStatusAuthorization
        DeclarativeValidationBeta ExtendWebSocketsToKubelet InPlacePodLevelResourcesVerticalScaling
        InPlacePodVerticalScalingInitContainers MutablePodResourcesForSuspendedJobs
        MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy NodeDeclaredFeatures
        NodeLogQuery PLEGOnDemandRelist RelaxedServiceNameValidation ReloadKubeletClientCAFile
        ResourceHealthStatus ResourceHealthStatusMessage RestartAllContainersOnContainerExits
        ServiceCIDRStatusFieldWiping StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob
        StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet StrictIPCIDRValidation
        UnknownVersionInteroperabilityProxy WatchCacheInitializationPostStartHook
    """,
    37: """
        AllowUnsafeMalformedObjectDeletion ClusterTrustBundle ClusterTrustBundleProjection
        ConcurrentWatchObjectDecode DRADeviceTaintRules DRAFractionalCapacityRange EtcdRangeStream
        ExcludeAdmissionWebhookVirtualResources HPAGeneration HPAOptimizedSelectorStore HPAScaleToZero
        HugepageAwareEviction KubeletInUserNamespace ManifestBasedAdmissionControlConfig
        MaxUnavailableStatefulSet MemoryQoS NFTablesNetlink NativeHistograms
        NodeControllerLeaseCircuitBreaker PersistentVolumeClaimUnusedSinceTime PodCertificateRequest
        PodLevelResourcesFixDefaulting PodLevelResourcesFixKubeletQOSClass PodsAPI SELinuxMount
        StaleControllerConsistencyHPA StorageCapacityScoring StorageVersionMigrator VolumeLimitScaling
        WatchListCompression WebhookRoundTripLoadBalancing
    """,
    38: """
        AllocatorPoolBufferCap AtomicWriteVolumeUserFields CRIListStreaming CertificateSigningRequestMLDSA
        ConsistentGetFromCache ContainerStopSignals DRAListTypeAttributes DRANodeAllocatableResources
        DRAOptionalNodeOperations DefaultPodSysctls EmptyDirVolumeMode GRPCContainerProbeTLS
        H2CContainerProbe InPlacePodVerticalScalingMemoryBackedVolumes
        InPlacePodVerticalScalingSchedulerPreemption KubeProxyNFTablesLocalhostNodePorts OpenAPIV2LazyBuild
        PodCertificateMLDSA PodLevelResourcesFixInitContainerLimits SchedulerPreQueueingHints
        ServiceAccountTokenMLDSA ShardedListAndWatch StatefulSetRecreateStrategy WatchCacheStallResume
        WatchFromStorageWithoutPrevKV WindowsCPUAndMemoryAffinity
    """,
}
_OFF = """
    APIServerWebhookAuthenticationToken APIServingWithRoutine AllAlpha AllBeta AllowDNSOnlyNodeCSR
    AllowInsecureKubeletCertificateSigningRequests AllowOverwriteTerminationGracePeriodSeconds
    CBORServingAndStorage CPUManagerPolicyAlphaOptions CSIControllerGetNodeInfo CSIGlobalMountReconstruction
    CSIVolumeHealth CgroupNamespacesSupport CgroupOptions ChangeContainerStatusOnKubeletRestart
    CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook
    CloudNodeAdditionalLabelsReconciliation CompositePodGroup ConditionalAuthorization
    ConsistentListFromCacheSkipTimeoutFallback ContainerScopedProbes
    ControllerManagerReleaseLeaderElectionLockOnExit CoordinatedLeaderElection
    CrossNamespaceVolumeDataSource DRADerivedAttributes DRADeviceCompatibilityGroups
    DRAExtendedResourceCapacity DRAPartitionableDevicesType DRAPreemption DRAResourcePoolStatus
    DRASharedConsumableCapacity DRAWorkloadResourceClaims DeclarativeValidationTakeover DynamicContainers
    DynamicNodeLocalEphemeralVolumes EventedPLEG EvictionRequestAPI GangScheduling GenericWorkload
    GitRepoVolumeDriver ImageVolumeWithDigest InPlaceNodeResourceResize
    InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory
    InterPodAffinityHostnameFastPath KMSv1 KubeAPIServerWorkloadsTrust KubeServingCertificatesSigner
    KubeletAllocatedPodsEndpoint KubeletRegistrationGetOnExistsOnly LeaderElectionRecovery
    LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions ManagedFieldsOptOut
    MutablePVNodeAffinity NetworkIsolatedPods NodeLifecycleConditions NodeMemoryReservationPolicy
    PerPodPIDLimit PodAndContainerStatsFromCRI PodFailurePolicyName PodGroupPreemptionPolicy
    PodLevelResourceManagers PodLogsQuerySplitStreams QOSReserved ReduceDefaultCrashLoopBackOffDecay
    RequestCostAggregation RuntimeClassInImageCriApi SchedulerAsyncAPICalls SecurityProfileOCI
    SeparateCacheWatchRPC StorageVersionAPI TaintTolerationComparisonOperators
    TopologyAwareWorkloadScheduling TopologyManagerPolicyAlphaOptions UserNamespacesHostNetworkSupport
    VolumeBindMountOptions WindowsHostNetwork WorkloadAwarePreemption WorkloadControlledSwap
    WorkloadWithDeployment WorkloadWithJob
"""

ON_FROM_MINOR: Mapping[str, int | None] = MappingProxyType(
    {name: minor for minor, names in _ON_FROM.items() for name in names.split()} | dict.fromkeys(_OFF.split())
)
"""For each gate, the first Kubernetes minor version in which it is on by default, or None if it never is."""

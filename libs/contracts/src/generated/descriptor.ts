// Generated from proto/ by `npm run contracts`. Do not edit.

/** The contract in protobufjs' JSON form. */
export const descriptor = {
 "nested": {
  "skep": {
   "nested": {
    "v1": {
     "nested": {
      "ArchiveSettings": {
       "methods": {
        "UpdateArchive": {
         "requestType": "UpdateArchiveRequest",
         "responseType": "UpdateArchiveResponse"
        },
        "CheckArchive": {
         "requestType": "CheckArchiveRequest",
         "responseType": "CheckArchiveResponse"
        }
       }
      },
      "RedisArchiveSettings": {
       "fields": {
        "url": {
         "type": "string",
         "id": 1
        },
        "passwordSecretId": {
         "type": "string",
         "id": 2
        },
        "sentinelPasswordSecretId": {
         "type": "string",
         "id": 3
        },
        "caConfigId": {
         "type": "string",
         "id": 4
        },
        "maxAgeMs": {
         "type": "int64",
         "id": 5
        },
        "maxSizeBytes": {
         "type": "int64",
         "id": 6
        }
       }
      },
      "UpdateArchiveRequest": {
       "oneofs": {
        "_url": {
         "oneof": [
          "url"
         ]
        },
        "_passwordSecret": {
         "oneof": [
          "passwordSecret"
         ]
        },
        "_sentinelPasswordSecret": {
         "oneof": [
          "sentinelPasswordSecret"
         ]
        },
        "_caConfig": {
         "oneof": [
          "caConfig"
         ]
        },
        "_maxAgeMs": {
         "oneof": [
          "maxAgeMs"
         ]
        },
        "_maxSizeBytes": {
         "oneof": [
          "maxSizeBytes"
         ]
        }
       },
       "fields": {
        "url": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "passwordSecret": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "sentinelPasswordSecret": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "caConfig": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "maxAgeMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "maxSizeBytes": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UpdateArchiveResponse": {
       "fields": {
        "redis": {
         "type": "RedisArchiveSettings",
         "id": 1
        }
       }
      },
      "CheckArchiveRequest": {
       "fields": {}
      },
      "CheckArchiveResponse": {
       "fields": {
        "problem": {
         "type": "string",
         "id": 1
        }
       }
      },
      "Audit": {
       "methods": {
        "ListAuditRecords": {
         "requestType": "ListAuditRecordsRequest",
         "responseType": "ListAuditRecordsResponse"
        },
        "AppendAuditRecords": {
         "requestType": "AppendAuditRecordsRequest",
         "responseType": "AppendAuditRecordsResponse"
        }
       }
      },
      "AuditOutcome": {
       "values": {
        "AUDIT_OUTCOME_UNSPECIFIED": 0,
        "AUDIT_OUTCOME_SUCCEEDED": 1,
        "AUDIT_OUTCOME_DENIED": 2,
        "AUDIT_OUTCOME_FAILED": 3
       }
      },
      "AuditRecord": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "atMs": {
         "type": "int64",
         "id": 3
        },
        "user": {
         "type": "string",
         "id": 4
        },
        "source": {
         "type": "string",
         "id": 5
        },
        "nodeId": {
         "type": "string",
         "id": 6
        },
        "action": {
         "type": "string",
         "id": 7
        },
        "objectKind": {
         "type": "string",
         "id": 8
        },
        "objectName": {
         "type": "string",
         "id": 9
        },
        "outcome": {
         "type": "AuditOutcome",
         "id": 10
        },
        "reason": {
         "type": "string",
         "id": 11
        }
       }
      },
      "ListAuditRecordsRequest": {
       "oneofs": {
        "_user": {
         "oneof": [
          "user"
         ]
        },
        "_sinceAtMs": {
         "oneof": [
          "sinceAtMs"
         ]
        },
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "user": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "pageToken": {
         "type": "string",
         "id": 3
        },
        "stale": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListAuditRecordsResponse": {
       "oneofs": {
        "_warning": {
         "oneof": [
          "warning"
         ]
        }
       },
       "fields": {
        "records": {
         "rule": "repeated",
         "type": "AuditRecord",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        },
        "warning": {
         "type": "string",
         "id": 260,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AppendAuditRecordsRequest": {
       "fields": {
        "records": {
         "rule": "repeated",
         "type": "AuditRecord",
         "id": 1
        }
       }
      },
      "AppendAuditRecordsResponse": {
       "fields": {}
      },
      "Control": {
       "methods": {
        "CreateService": {
         "requestType": "CreateServiceRequest",
         "responseType": "CreateServiceResponse"
        },
        "GetService": {
         "requestType": "GetServiceRequest",
         "responseType": "GetServiceResponse"
        },
        "ListServices": {
         "requestType": "ListServicesRequest",
         "responseType": "ListServicesResponse"
        },
        "UpdateService": {
         "requestType": "UpdateServiceRequest",
         "responseType": "UpdateServiceResponse"
        },
        "RollBackService": {
         "requestType": "RollBackServiceRequest",
         "responseType": "RollBackServiceResponse"
        },
        "SteerUpdate": {
         "requestType": "SteerUpdateRequest",
         "responseType": "SteerUpdateResponse"
        },
        "RemoveService": {
         "requestType": "RemoveServiceRequest",
         "responseType": "RemoveServiceResponse"
        },
        "JudgeServices": {
         "requestType": "JudgeServicesRequest",
         "responseType": "JudgeServicesResponse"
        },
        "RunJob": {
         "requestType": "RunJobRequest",
         "responseType": "RunJobResponse"
        },
        "RunOneOff": {
         "requestType": "RunOneOffRequest",
         "responseType": "RunOneOffResponse"
        },
        "GetNode": {
         "requestType": "GetNodeRequest",
         "responseType": "GetNodeResponse"
        },
        "ListNodes": {
         "requestType": "ListNodesRequest",
         "responseType": "ListNodesResponse"
        },
        "UpdateNode": {
         "requestType": "UpdateNodeRequest",
         "responseType": "UpdateNodeResponse"
        },
        "EvacuateNode": {
         "requestType": "EvacuateNodeRequest",
         "responseType": "EvacuateNodeResponse"
        },
        "PromoteNode": {
         "requestType": "PromoteNodeRequest",
         "responseType": "PromoteNodeResponse"
        },
        "DemoteNode": {
         "requestType": "DemoteNodeRequest",
         "responseType": "DemoteNodeResponse"
        },
        "RemoveNode": {
         "requestType": "RemoveNodeRequest",
         "responseType": "RemoveNodeResponse"
        },
        "GetTask": {
         "requestType": "GetTaskRequest",
         "responseType": "GetTaskResponse"
        },
        "ListTasks": {
         "requestType": "ListTasksRequest",
         "responseType": "ListTasksResponse"
        },
        "ExplainTask": {
         "requestType": "ExplainTaskRequest",
         "responseType": "ExplainTaskResponse"
        },
        "PlanChanges": {
         "requestType": "PlanChangesRequest",
         "responseType": "PlanChangesResponse"
        },
        "CreateNetwork": {
         "requestType": "CreateNetworkRequest",
         "responseType": "CreateNetworkResponse"
        },
        "UpdateNetwork": {
         "requestType": "UpdateNetworkRequest",
         "responseType": "UpdateNetworkResponse"
        },
        "RemoveNetwork": {
         "requestType": "RemoveNetworkRequest",
         "responseType": "RemoveNetworkResponse"
        },
        "ConnectNetwork": {
         "requestType": "ConnectNetworkRequest",
         "responseType": "ConnectNetworkResponse"
        },
        "DisconnectNetwork": {
         "requestType": "DisconnectNetworkRequest",
         "responseType": "DisconnectNetworkResponse"
        },
        "DiagnoseNetwork": {
         "requestType": "DiagnoseNetworkRequest",
         "responseType": "DiagnoseNetworkResponse"
        },
        "RotateNetworkKeys": {
         "requestType": "RotateNetworkKeysRequest",
         "responseType": "RotateNetworkKeysResponse"
        },
        "GetNetwork": {
         "requestType": "GetNetworkRequest",
         "responseType": "GetNetworkResponse"
        },
        "ListNetworks": {
         "requestType": "ListNetworksRequest",
         "responseType": "ListNetworksResponse"
        },
        "CreateSecret": {
         "requestType": "CreateSecretRequest",
         "responseType": "CreateSecretResponse"
        },
        "GetSecret": {
         "requestType": "GetSecretRequest",
         "responseType": "GetSecretResponse"
        },
        "ListSecrets": {
         "requestType": "ListSecretsRequest",
         "responseType": "ListSecretsResponse"
        },
        "UpdateSecret": {
         "requestType": "UpdateSecretRequest",
         "responseType": "UpdateSecretResponse"
        },
        "RemoveSecret": {
         "requestType": "RemoveSecretRequest",
         "responseType": "RemoveSecretResponse"
        },
        "CreateConfig": {
         "requestType": "CreateConfigRequest",
         "responseType": "CreateConfigResponse"
        },
        "GetConfig": {
         "requestType": "GetConfigRequest",
         "responseType": "GetConfigResponse"
        },
        "ListConfigs": {
         "requestType": "ListConfigsRequest",
         "responseType": "ListConfigsResponse"
        },
        "UpdateConfig": {
         "requestType": "UpdateConfigRequest",
         "responseType": "UpdateConfigResponse"
        },
        "RemoveConfig": {
         "requestType": "RemoveConfigRequest",
         "responseType": "RemoveConfigResponse"
        },
        "CreateVolume": {
         "requestType": "CreateVolumeRequest",
         "responseType": "CreateVolumeResponse"
        },
        "GetVolume": {
         "requestType": "GetVolumeRequest",
         "responseType": "GetVolumeResponse"
        },
        "ListVolumes": {
         "requestType": "ListVolumesRequest",
         "responseType": "ListVolumesResponse"
        },
        "UpdateVolume": {
         "requestType": "UpdateVolumeRequest",
         "responseType": "UpdateVolumeResponse"
        },
        "RemoveVolume": {
         "requestType": "RemoveVolumeRequest",
         "responseType": "RemoveVolumeResponse"
        },
        "GetCluster": {
         "requestType": "GetClusterRequest",
         "responseType": "GetClusterResponse"
        },
        "UpdateCluster": {
         "requestType": "UpdateClusterRequest",
         "responseType": "UpdateClusterResponse"
        },
        "GetJoinTokens": {
         "requestType": "GetJoinTokensRequest",
         "responseType": "GetJoinTokensResponse"
        },
        "RebalanceCluster": {
         "requestType": "RebalanceClusterRequest",
         "responseType": "RebalanceClusterResponse"
        },
        "RotateJoinToken": {
         "requestType": "RotateJoinTokenRequest",
         "responseType": "RotateJoinTokenResponse"
        },
        "UpdateAutolock": {
         "requestType": "UpdateAutolockRequest",
         "responseType": "UpdateAutolockResponse"
        },
        "GetUnlockKey": {
         "requestType": "GetUnlockKeyRequest",
         "responseType": "GetUnlockKeyResponse"
        },
        "ConfirmUnlockKey": {
         "requestType": "ConfirmUnlockKeyRequest",
         "responseType": "ConfirmUnlockKeyResponse"
        },
        "RotateRoot": {
         "requestType": "RotateRootRequest",
         "responseType": "RotateRootResponse"
        },
        "Watch": {
         "requestType": "WatchRequest",
         "responseType": "WatchResponse",
         "responseStream": true
        },
        "GetManagerStatus": {
         "requestType": "GetManagerStatusRequest",
         "responseType": "GetManagerStatusResponse"
        },
        "BackUpCluster": {
         "requestType": "BackUpClusterRequest",
         "responseType": "BackUpClusterResponse",
         "responseStream": true
        }
       }
      },
      "Recovery": {
       "methods": {
        "GetRecoveryStatus": {
         "requestType": "GetRecoveryStatusRequest",
         "responseType": "GetRecoveryStatusResponse"
        },
        "ForceNewCluster": {
         "requestType": "ForceNewClusterRequest",
         "responseType": "ForceNewClusterResponse"
        },
        "RejoinCluster": {
         "requestType": "RejoinClusterRequest",
         "responseType": "RejoinClusterResponse"
        },
        "RestoreCluster": {
         "requestType": "RestoreClusterRequest",
         "requestStream": true,
         "responseType": "RestoreClusterResponse"
        },
        "RotateDataKey": {
         "requestType": "RotateDataKeyRequest",
         "responseType": "RotateDataKeyResponse"
        }
       }
      },
      "StaleRead": {
       "fields": {
        "appliedIndex": {
         "type": "uint64",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        }
       }
      },
      "CreateServiceRequest": {
       "oneofs": {
        "_checkIndex": {
         "oneof": [
          "checkIndex"
         ]
        }
       },
       "fields": {
        "spec": {
         "type": "ServiceSpec",
         "id": 1,
         "options": {}
        },
        "registryCredentials": {
         "type": "RegistryCredentials",
         "id": 2
        },
        "checkIndex": {
         "type": "uint64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "restore": {
         "type": "ServiceRestore",
         "id": 4
        },
        "deployedWith": {
         "type": "ServiceNames",
         "id": 5
        }
       }
      },
      "ServiceNames": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "ServiceRestore": {
       "fields": {
        "skipRun": {
         "type": "bool",
         "id": 1
        }
       }
      },
      "CreateServiceResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 2
        }
       }
      },
      "ServiceWarnings": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "GetServiceRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetServiceResponse": {
       "oneofs": {
        "_rollbackVersion": {
         "oneof": [
          "rollbackVersion"
         ]
        },
        "_updateFailure": {
         "oneof": [
          "updateFailure"
         ]
        },
        "_abortVersion": {
         "oneof": [
          "abortVersion"
         ]
        }
       },
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "status": {
         "type": "ServiceStatus",
         "id": 2,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        },
        "rollbackVersion": {
         "type": "uint32",
         "id": 640,
         "options": {
          "proto3_optional": true
         }
        },
        "updateFailure": {
         "type": "string",
         "id": 641,
         "options": {
          "proto3_optional": true
         }
        },
        "abortVersion": {
         "type": "uint32",
         "id": 980,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ServiceStatus": {
       "oneofs": {
        "_completedTasks": {
         "oneof": [
          "completedTasks"
         ]
        },
        "_nextRunAtMs": {
         "oneof": [
          "nextRunAtMs"
         ]
        },
        "_updatedTasks": {
         "oneof": [
          "updatedTasks"
         ]
        },
        "_completed": {
         "oneof": [
          "completed"
         ]
        },
        "_runsOnce": {
         "oneof": [
          "runsOnce"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "runningTasks": {
         "type": "uint32",
         "id": 2
        },
        "desiredTasks": {
         "type": "uint32",
         "id": 3
        },
        "completedTasks": {
         "type": "uint32",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "nextRunAtMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "updatedTasks": {
         "type": "uint32",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "completed": {
         "type": "bool",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "state": {
         "type": "ServiceState",
         "id": 720
        },
        "runsOnce": {
         "type": "bool",
         "id": 730,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListServicesRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        },
        "_withoutStatuses": {
         "oneof": [
          "withoutStatuses"
         ]
        },
        "_withStates": {
         "oneof": [
          "withStates"
         ]
        }
       },
       "fields": {
        "references": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 2
        },
        "pageSize": {
         "type": "uint32",
         "id": 3
        },
        "pageToken": {
         "type": "string",
         "id": 4
        },
        "stale": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "withoutStatuses": {
         "type": "bool",
         "id": 100,
         "options": {
          "proto3_optional": true
         }
        },
        "withStates": {
         "type": "bool",
         "id": 720,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListServicesResponse": {
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "Service",
         "id": 1
        },
        "statuses": {
         "rule": "repeated",
         "type": "ServiceStatus",
         "id": 2
        },
        "nextPageToken": {
         "type": "string",
         "id": 3
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 4
        }
       }
      },
      "UpdateServiceRequest": {
       "oneofs": {
        "_checkIndex": {
         "oneof": [
          "checkIndex"
         ]
        },
        "_clearFinishedUpdate": {
         "oneof": [
          "clearFinishedUpdate"
         ]
        },
        "_retry": {
         "oneof": [
          "retry"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "ServiceSpec",
         "id": 3,
         "options": {}
        },
        "registryCredentials": {
         "type": "RegistryCredentials",
         "id": 4
        },
        "checkIndex": {
         "type": "uint64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "clearFinishedUpdate": {
         "type": "bool",
         "id": 100,
         "options": {
          "proto3_optional": true
         }
        },
        "restore": {
         "type": "ServiceRestore",
         "id": 101
        },
        "retry": {
         "type": "FailureRetry",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "deployedWith": {
         "type": "ServiceNames",
         "id": 501
        }
       }
      },
      "FailureRetry": {
       "values": {
        "FAILURE_RETRY_UNSPECIFIED": 0,
        "FAILURE_RETRY_ALWAYS": 1,
        "FAILURE_RETRY_IF_UNCHANGED": 2
       }
      },
      "UpdateServiceResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 2
        }
       }
      },
      "RollBackServiceRequest": {
       "oneofs": {
        "_toVersion": {
         "oneof": [
          "toVersion"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "toVersion": {
         "type": "uint64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RollBackServiceResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 2
        }
       }
      },
      "UpdateSteering": {
       "values": {
        "UPDATE_STEERING_UNSPECIFIED": 0,
        "UPDATE_STEERING_PAUSE": 1,
        "UPDATE_STEERING_RESUME": 2,
        "UPDATE_STEERING_ABORT": 3,
        "UPDATE_STEERING_PROMOTE": 4
       }
      },
      "SteerUpdateRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "steering": {
         "type": "UpdateSteering",
         "id": 2
        }
       }
      },
      "SteerUpdateResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 2
        }
       }
      },
      "RemoveServiceRequest": {
       "oneofs": {
        "_retire": {
         "oneof": [
          "retire"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "retire": {
         "type": "bool",
         "id": 720,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RemoveServiceResponse": {
       "oneofs": {
        "_retiring": {
         "oneof": [
          "retiring"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "retiring": {
         "type": "bool",
         "id": 720,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RunOneOffRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "entrypoint": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "args": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "env": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "user": {
         "type": "string",
         "id": 5
        },
        "dir": {
         "type": "string",
         "id": 6
        },
        "tty": {
         "type": "bool",
         "id": 7
        },
        "stopSignal": {
         "type": "string",
         "id": 8
        }
       }
      },
      "RunOneOffResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        }
       }
      },
      "RunJobRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RunJobResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1,
         "options": {}
        },
        "iteration": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "GetNodeRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetNodeResponse": {
       "fields": {
        "node": {
         "type": "Node",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "ListNodesRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "pageSize": {
         "type": "uint32",
         "id": 1
        },
        "pageToken": {
         "type": "string",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListNodesResponse": {
       "fields": {
        "nodes": {
         "rule": "repeated",
         "type": "Node",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "selfNodeId": {
         "type": "string",
         "id": 3
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 4
        }
       }
      },
      "UpdateNodeRequest": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "NodeSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "UpdateNodeResponse": {
       "fields": {
        "node": {
         "type": "Node",
         "id": 1,
         "options": {}
        }
       }
      },
      "PromoteNodeRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "PromoteNodeResponse": {
       "fields": {
        "node": {
         "type": "Node",
         "id": 1,
         "options": {}
        }
       }
      },
      "EvacuateNodeRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "durationMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "EvacuateNodeResponse": {
       "fields": {
        "node": {
         "type": "Node",
         "id": 1,
         "options": {}
        }
       }
      },
      "DemoteNodeRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "DemoteNodeResponse": {
       "fields": {
        "node": {
         "type": "Node",
         "id": 1,
         "options": {}
        }
       }
      },
      "RemoveNodeRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "force": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "RemoveNodeResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "imageLosses": {
         "type": "ImageLosses",
         "id": 1220
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 2
        }
       }
      },
      "ImageLosses": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "ImageLoss",
         "id": 1
        }
       }
      },
      "ImageLoss": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "image": {
         "type": "string",
         "id": 2
        },
        "message": {
         "type": "string",
         "id": 3
        }
       }
      },
      "GetTaskRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetTaskResponse": {
       "fields": {
        "task": {
         "type": "Task",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        }
       }
      },
      "ListTasksRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "nodes": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "desiredStates": {
         "rule": "repeated",
         "type": "TaskState",
         "id": 3
        },
        "pageSize": {
         "type": "uint32",
         "id": 4
        },
        "pageToken": {
         "type": "string",
         "id": 5
        },
        "stale": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListTasksResponse": {
       "fields": {
        "tasks": {
         "rule": "repeated",
         "type": "Task",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "ExplainTaskRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeVerdict": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "fits": {
         "type": "bool",
         "id": 2
        },
        "code": {
         "type": "string",
         "id": 3
        },
        "reason": {
         "type": "string",
         "id": 4
        },
        "failures": {
         "type": "uint32",
         "id": 5
        },
        "affinity": {
         "type": "int32",
         "id": 6
        },
        "copies": {
         "type": "uint32",
         "id": 7
        },
        "tasks": {
         "type": "uint32",
         "id": 8
        },
        "reservedPermille": {
         "type": "uint32",
         "id": 9
        }
       }
      },
      "ExplainTaskResponse": {
       "oneofs": {
        "_revision": {
         "oneof": [
          "revision"
         ]
        }
       },
       "fields": {
        "task": {
         "type": "Task",
         "id": 1,
         "options": {}
        },
        "summary": {
         "type": "string",
         "id": 2
        },
        "nodeCount": {
         "type": "uint32",
         "id": 3
        },
        "reasons": {
         "rule": "repeated",
         "type": "PlacementReason",
         "id": 4
        },
        "nodes": {
         "rule": "repeated",
         "type": "NodeVerdict",
         "id": 5
        },
        "strategy": {
         "type": "PlacementStrategy",
         "id": 6
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 7
        },
        "revision": {
         "type": "uint64",
         "id": 1420,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ServiceWanted": {
       "oneofs": {
        "_retry": {
         "oneof": [
          "retry"
         ]
        }
       },
       "fields": {
        "spec": {
         "type": "ServiceSpec",
         "id": 1,
         "options": {}
        },
        "retry": {
         "type": "FailureRetry",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "restore": {
         "type": "ServiceRestore",
         "id": 1263
        }
       }
      },
      "ServiceRemoval": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ServiceScaling": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "replicas": {
         "type": "uint32",
         "id": 2
        }
       }
      },
      "NodeAvailabilityChange": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "availability": {
         "type": "NodeAvailability",
         "id": 2
        }
       }
      },
      "NodeLoss": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "NetworkWanted": {
       "fields": {
        "spec": {
         "type": "NetworkSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "SecretWanted": {
       "fields": {
        "spec": {
         "type": "SecretSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "ConfigWanted": {
       "fields": {
        "spec": {
         "type": "ConfigSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "VolumeWanted": {
       "fields": {
        "spec": {
         "type": "VolumeSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "RebalancingWanted": {
       "fields": {}
      },
      "HypotheticalChange": {
       "oneofs": {
        "kind": {
         "oneof": [
          "service",
          "serviceRemoval",
          "serviceScaling",
          "nodeAvailability",
          "nodeLoss",
          "network",
          "rebalancing",
          "secret",
          "config",
          "volume"
         ]
        }
       },
       "fields": {
        "service": {
         "type": "ServiceWanted",
         "id": 1
        },
        "serviceRemoval": {
         "type": "ServiceRemoval",
         "id": 2
        },
        "serviceScaling": {
         "type": "ServiceScaling",
         "id": 3
        },
        "nodeAvailability": {
         "type": "NodeAvailabilityChange",
         "id": 4
        },
        "nodeLoss": {
         "type": "NodeLoss",
         "id": 5
        },
        "network": {
         "type": "NetworkWanted",
         "id": 6
        },
        "rebalancing": {
         "type": "RebalancingWanted",
         "id": 7
        },
        "secret": {
         "type": "SecretWanted",
         "id": 40
        },
        "config": {
         "type": "ConfigWanted",
         "id": 41
        },
        "volume": {
         "type": "VolumeWanted",
         "id": 42
        }
       }
      },
      "PlanChangesRequest": {
       "oneofs": {
        "_checkIndex": {
         "oneof": [
          "checkIndex"
         ]
        },
        "_listRefusals": {
         "oneof": [
          "listRefusals"
         ]
        },
        "_validateOnly": {
         "oneof": [
          "validateOnly"
         ]
        },
        "_deployedStack": {
         "oneof": [
          "deployedStack"
         ]
        }
       },
       "fields": {
        "changes": {
         "rule": "repeated",
         "type": "HypotheticalChange",
         "id": 1
        },
        "checkIndex": {
         "type": "uint64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "listRefusals": {
         "type": "bool",
         "id": 160,
         "options": {
          "proto3_optional": true
         }
        },
        "validateOnly": {
         "type": "bool",
         "id": 161,
         "options": {
          "proto3_optional": true
         }
        },
        "deployedStack": {
         "type": "string",
         "id": 800,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PlannedDeed": {
       "values": {
        "PLANNED_DEED_UNSPECIFIED": 0,
        "PLANNED_DEED_CREATE": 1,
        "PLANNED_DEED_UPDATE": 2,
        "PLANNED_DEED_REMOVE": 3,
        "PLANNED_DEED_MOVE": 4,
        "PLANNED_DEED_STOP": 5,
        "PLANNED_DEED_WAIT": 6,
        "PLANNED_DEED_AFFECT": 7
       }
      },
      "PlannedTask": {
       "fields": {
        "deed": {
         "type": "PlannedDeed",
         "id": 1
        },
        "slot": {
         "type": "uint32",
         "id": 2
        },
        "fromNodeId": {
         "type": "string",
         "id": 3
        },
        "toNodeId": {
         "type": "string",
         "id": 4
        },
        "taskId": {
         "type": "string",
         "id": 5
        },
        "reason": {
         "type": "string",
         "id": 6
        },
        "obstacle": {
         "type": "PlannedObstacle",
         "id": 1530
        }
       }
      },
      "PlannedObstacle": {
       "oneofs": {
        "_volume": {
         "oneof": [
          "volume"
         ]
        }
       },
       "fields": {
        "text": {
         "type": "string",
         "id": 1
        },
        "volume": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PlannedField": {
       "fields": {
        "path": {
         "type": "string",
         "id": 1
        },
        "before": {
         "type": "string",
         "id": 2
        },
        "after": {
         "type": "string",
         "id": 3
        }
       }
      },
      "PlannedFields": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "PlannedField",
         "id": 1
        }
       }
      },
      "PlannedService": {
       "oneofs": {
        "_restartCount": {
         "oneof": [
          "restartCount"
         ]
        },
        "_retried": {
         "oneof": [
          "retried"
         ]
        },
        "_warning": {
         "oneof": [
          "warning"
         ]
        },
        "_sharing": {
         "oneof": [
          "sharing"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "deed": {
         "type": "PlannedDeed",
         "id": 3
        },
        "fields": {
         "rule": "repeated",
         "type": "PlannedField",
         "id": 4
        },
        "tasks": {
         "rule": "repeated",
         "type": "PlannedTask",
         "id": 5
        },
        "taskCount": {
         "type": "uint32",
         "id": 6
        },
        "restartCount": {
         "type": "uint32",
         "id": 160,
         "options": {
          "proto3_optional": true
         }
        },
        "retried": {
         "type": "bool",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "warning": {
         "type": "string",
         "id": 750,
         "options": {
          "proto3_optional": true
         }
        },
        "fileKeys": {
         "type": "PlannedFields",
         "id": 970
        },
        "sharing": {
         "type": "string",
         "id": 971,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PlannedObject": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "deed": {
         "type": "PlannedDeed",
         "id": 3
        },
        "fields": {
         "rule": "repeated",
         "type": "PlannedField",
         "id": 4
        }
       }
      },
      "PlanChangesResponse": {
       "fields": {
        "versionIndex": {
         "type": "uint64",
         "id": 1
        },
        "services": {
         "rule": "repeated",
         "type": "PlannedService",
         "id": 2
        },
        "waitingTasks": {
         "type": "uint32",
         "id": 3
        },
        "incomplete": {
         "type": "bool",
         "id": 4
        },
        "networks": {
         "rule": "repeated",
         "type": "PlannedObject",
         "id": 5
        },
        "nodes": {
         "rule": "repeated",
         "type": "PlannedObject",
         "id": 6
        },
        "secrets": {
         "rule": "repeated",
         "type": "PlannedObject",
         "id": 40
        },
        "configs": {
         "rule": "repeated",
         "type": "PlannedObject",
         "id": 41
        },
        "volumes": {
         "rule": "repeated",
         "type": "PlannedObject",
         "id": 42
        },
        "refusals": {
         "type": "PlanRefusals",
         "id": 160
        },
        "volumeWarnings": {
         "type": "ServiceWarnings",
         "id": 800
        },
        "standingWarnings": {
         "type": "ServiceWarnings",
         "id": 801
        },
        "imageLosses": {
         "type": "ImageLosses",
         "id": 1220
        }
       }
      },
      "PlanRefusals": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "PlanRefusal",
         "id": 1
        }
       }
      },
      "PlanRefusal": {
       "oneofs": {
        "_usageError": {
         "oneof": [
          "usageError"
         ]
        }
       },
       "fields": {
        "changeIndex": {
         "type": "uint32",
         "id": 1
        },
        "message": {
         "type": "string",
         "id": 2
        },
        "usageError": {
         "type": "bool",
         "id": 1266,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetNetworkRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetNetworkResponse": {
       "fields": {
        "network": {
         "type": "Network",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        },
        "use": {
         "type": "NetworkUse",
         "id": 3,
         "options": {}
        }
       }
      },
      "NetworkUse": {
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "tasks": {
         "type": "uint32",
         "id": 2
        },
        "containers": {
         "rule": "repeated",
         "type": "NodeContainer",
         "id": 3
        },
        "addresses": {
         "type": "uint32",
         "id": 4
        },
        "addressesUsed": {
         "type": "uint32",
         "id": 5
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        }
       }
      },
      "NodeContainer": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "attachment": {
         "type": "ContainerAttachment",
         "id": 2,
         "options": {}
        }
       }
      },
      "CreateNetworkRequest": {
       "oneofs": {
        "_privateEngineName": {
         "oneof": [
          "privateEngineName"
         ]
        }
       },
       "fields": {
        "spec": {
         "type": "NetworkSpec",
         "id": 1,
         "options": {}
        },
        "privateEngineName": {
         "type": "bool",
         "id": 680,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "CreateNetworkResponse": {
       "fields": {
        "network": {
         "type": "Network",
         "id": 1,
         "options": {}
        }
       }
      },
      "UpdateNetworkRequest": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "NetworkSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "UpdateNetworkResponse": {
       "fields": {
        "network": {
         "type": "Network",
         "id": 1,
         "options": {}
        }
       }
      },
      "RemoveNetworkRequest": {
       "oneofs": {
        "_ignoreLostTasks": {
         "oneof": [
          "ignoreLostTasks"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "ignoreLostTasks": {
         "type": "bool",
         "id": 100,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RemoveNetworkResponse": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ConnectNetworkRequest": {
       "fields": {
        "network": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "string",
         "id": 2
        },
        "node": {
         "type": "string",
         "id": 3
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "ConnectNetworkResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1
        }
       }
      },
      "DisconnectNetworkRequest": {
       "fields": {
        "network": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "string",
         "id": 2
        },
        "node": {
         "type": "string",
         "id": 3
        }
       }
      },
      "DisconnectNetworkResponse": {
       "fields": {
        "service": {
         "type": "Service",
         "id": 1
        }
       }
      },
      "RotateNetworkKeysRequest": {
       "fields": {
        "nodes": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "RotateNetworkKeysResponse": {
       "fields": {
        "nodes": {
         "rule": "repeated",
         "type": "NodeKeyRotation",
         "id": 1
        }
       }
      },
      "NodeKeyRotation": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        }
       }
      },
      "DiagnoseNetworkRequest": {
       "oneofs": {
        "_systemChecks": {
         "oneof": [
          "systemChecks"
         ]
        }
       },
       "fields": {
        "durationMs": {
         "type": "int64",
         "id": 1
        },
        "nodes": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "systemChecks": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "DiagnoseNetworkResponse": {
       "fields": {
        "nodes": {
         "rule": "repeated",
         "type": "NodeDiagnosis",
         "id": 1
        },
        "paths": {
         "rule": "repeated",
         "type": "PathDiagnosis",
         "id": 2
        },
        "findings": {
         "rule": "repeated",
         "type": "NetworkFinding",
         "id": 3
        }
       }
      },
      "NodeDiagnosis": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "hostname": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "answered": {
         "type": "bool",
         "id": 4
        },
        "clockAheadMs": {
         "type": "int64",
         "id": 5
        },
        "rulesDigest": {
         "type": "string",
         "id": 6
        },
        "wantedRulesDigest": {
         "type": "string",
         "id": 7
        },
        "underlayMtuBytes": {
         "type": "uint32",
         "id": 8
        },
        "system": {
         "type": "SystemSummary",
         "id": 9
        },
        "optionalPrograms": {
         "type": "OptionalPrograms",
         "id": 10
        }
       }
      },
      "PathDiagnosis": {
       "oneofs": {
        "_handshakeAgeMs": {
         "oneof": [
          "handshakeAgeMs"
         ]
        }
       },
       "fields": {
        "fromNodeId": {
         "type": "string",
         "id": 1
        },
        "toNodeId": {
         "type": "string",
         "id": 2
        },
        "smallPackets": {
         "type": "bool",
         "id": 3
        },
        "largePackets": {
         "type": "bool",
         "id": 4
        },
        "tcp": {
         "type": "bool",
         "id": 5
        },
        "roundTripUs": {
         "type": "uint32",
         "id": 6
        },
        "handshakeAgeMs": {
         "type": "int64",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListNetworksRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "pageSize": {
         "type": "uint32",
         "id": 1
        },
        "pageToken": {
         "type": "string",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListNetworksResponse": {
       "fields": {
        "networks": {
         "rule": "repeated",
         "type": "Network",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "CreateSecretRequest": {
       "fields": {
        "spec": {
         "type": "SecretSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "CreateSecretResponse": {
       "fields": {
        "secret": {
         "type": "Secret",
         "id": 1,
         "options": {}
        }
       }
      },
      "GetSecretRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetSecretResponse": {
       "fields": {
        "secret": {
         "type": "Secret",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        },
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "ListSecretsRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "pageSize": {
         "type": "uint32",
         "id": 1
        },
        "pageToken": {
         "type": "string",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListSecretsResponse": {
       "fields": {
        "secrets": {
         "rule": "repeated",
         "type": "Secret",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "UpdateSecretRequest": {
       "fields": {
        "secretId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "SecretSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "UpdateSecretResponse": {
       "fields": {
        "secret": {
         "type": "Secret",
         "id": 1,
         "options": {}
        }
       }
      },
      "RemoveSecretRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveSecretResponse": {
       "fields": {
        "secretId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "CreateConfigRequest": {
       "fields": {
        "spec": {
         "type": "ConfigSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "CreateConfigResponse": {
       "fields": {
        "config": {
         "type": "Config",
         "id": 1,
         "options": {}
        }
       }
      },
      "GetConfigRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetConfigResponse": {
       "fields": {
        "config": {
         "type": "Config",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        },
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "ListConfigsRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "pageSize": {
         "type": "uint32",
         "id": 1
        },
        "pageToken": {
         "type": "string",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListConfigsResponse": {
       "fields": {
        "configs": {
         "rule": "repeated",
         "type": "Config",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "UpdateConfigRequest": {
       "fields": {
        "configId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "ConfigSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "UpdateConfigResponse": {
       "fields": {
        "config": {
         "type": "Config",
         "id": 1,
         "options": {}
        }
       }
      },
      "RemoveConfigRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveConfigResponse": {
       "fields": {
        "configId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "CreateVolumeRequest": {
       "fields": {
        "spec": {
         "type": "VolumeSpec",
         "id": 1,
         "options": {}
        }
       }
      },
      "CreateVolumeResponse": {
       "fields": {
        "volume": {
         "type": "Volume",
         "id": 1,
         "options": {}
        }
       }
      },
      "GetVolumeRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetVolumeResponse": {
       "fields": {
        "volume": {
         "type": "Volume",
         "id": 1,
         "options": {}
        },
        "users": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "ListVolumesRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "pageSize": {
         "type": "uint32",
         "id": 1
        },
        "pageToken": {
         "type": "string",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListVolumesResponse": {
       "fields": {
        "volumes": {
         "rule": "repeated",
         "type": "Volume",
         "id": 1
        },
        "nextPageToken": {
         "type": "string",
         "id": 2
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 3
        }
       }
      },
      "UpdateVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "VolumeSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "UpdateVolumeResponse": {
       "fields": {
        "volume": {
         "type": "Volume",
         "id": 1,
         "options": {}
        }
       }
      },
      "RemoveVolumeRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        },
        "force": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "RemoveVolumeResponse": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "GetClusterRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "stale": {
         "type": "bool",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetClusterResponse": {
       "fields": {
        "cluster": {
         "type": "Cluster",
         "id": 1,
         "options": {}
        },
        "staleRead": {
         "type": "StaleRead",
         "id": 2
        },
        "addressPools": {
         "type": "AddressPoolUse",
         "id": 3,
         "options": {}
        }
       }
      },
      "AddressPoolUse": {
       "fields": {
        "subnetsFree": {
         "type": "uint64",
         "id": 1
        },
        "subnets": {
         "type": "uint64",
         "id": 2
        },
        "obstacles": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "UpdateClusterRequest": {
       "oneofs": {
        "_encrypt": {
         "oneof": [
          "encrypt"
         ]
        }
       },
       "fields": {
        "versionIndex": {
         "type": "uint64",
         "id": 1
        },
        "spec": {
         "type": "ClusterSpec",
         "id": 2,
         "options": {}
        },
        "encrypt": {
         "type": "bool",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UpdateClusterResponse": {
       "fields": {
        "cluster": {
         "type": "Cluster",
         "id": 1,
         "options": {}
        }
       }
      },
      "RebalanceClusterRequest": {
       "fields": {}
      },
      "RebalanceClusterResponse": {
       "fields": {
        "cluster": {
         "type": "Cluster",
         "id": 1,
         "options": {}
        }
       }
      },
      "GetJoinTokensRequest": {
       "fields": {}
      },
      "GetJoinTokensResponse": {
       "fields": {
        "tokens": {
         "type": "JoinTokens",
         "id": 1,
         "options": {}
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "RotateRootRequest": {
       "fields": {}
      },
      "RotateRootResponse": {
       "fields": {
        "cluster": {
         "type": "Cluster",
         "id": 1,
         "options": {}
        }
       }
      },
      "RotateJoinTokenRequest": {
       "fields": {
        "role": {
         "type": "NodeRole",
         "id": 1
        }
       }
      },
      "RotateJoinTokenResponse": {
       "fields": {
        "tokens": {
         "type": "JoinTokens",
         "id": 1,
         "options": {}
        }
       }
      },
      "ObjectKind": {
       "values": {
        "OBJECT_KIND_UNSPECIFIED": 0,
        "OBJECT_KIND_NODE": 1,
        "OBJECT_KIND_SERVICE": 2,
        "OBJECT_KIND_TASK": 3,
        "OBJECT_KIND_NETWORK": 4,
        "OBJECT_KIND_CLUSTER": 5,
        "OBJECT_KIND_SECRET": 40,
        "OBJECT_KIND_CONFIG": 41,
        "OBJECT_KIND_VOLUME": 50
       }
      },
      "ChangeAction": {
       "values": {
        "CHANGE_ACTION_UNSPECIFIED": 0,
        "CHANGE_ACTION_CREATED": 1,
        "CHANGE_ACTION_UPDATED": 2,
        "CHANGE_ACTION_REMOVED": 3
       }
      },
      "AnyObject": {
       "oneofs": {
        "kind": {
         "oneof": [
          "node",
          "service",
          "task",
          "network",
          "cluster",
          "secret",
          "config",
          "volume"
         ]
        }
       },
       "fields": {
        "node": {
         "type": "NodeObject",
         "id": 1
        },
        "service": {
         "type": "ServiceObject",
         "id": 2
        },
        "task": {
         "type": "TaskObject",
         "id": 3
        },
        "network": {
         "type": "NetworkObject",
         "id": 4
        },
        "cluster": {
         "type": "ClusterObject",
         "id": 5
        },
        "secret": {
         "type": "SecretObject",
         "id": 40
        },
        "config": {
         "type": "ConfigObject",
         "id": 41
        },
        "volume": {
         "type": "VolumeObject",
         "id": 50
        }
       }
      },
      "NodeObject": {
       "fields": {
        "object": {
         "type": "Node",
         "id": 1,
         "options": {}
        }
       }
      },
      "ServiceObject": {
       "fields": {
        "object": {
         "type": "Service",
         "id": 1,
         "options": {}
        }
       }
      },
      "TaskObject": {
       "fields": {
        "object": {
         "type": "Task",
         "id": 1,
         "options": {}
        }
       }
      },
      "NetworkObject": {
       "fields": {
        "object": {
         "type": "Network",
         "id": 1,
         "options": {}
        }
       }
      },
      "ClusterObject": {
       "fields": {
        "object": {
         "type": "Cluster",
         "id": 1,
         "options": {}
        }
       }
      },
      "SecretObject": {
       "fields": {
        "object": {
         "type": "Secret",
         "id": 1,
         "options": {}
        }
       }
      },
      "ConfigObject": {
       "fields": {
        "object": {
         "type": "Config",
         "id": 1,
         "options": {}
        }
       }
      },
      "VolumeObject": {
       "fields": {
        "object": {
         "type": "Volume",
         "id": 1,
         "options": {}
        }
       }
      },
      "WatchRequest": {
       "oneofs": {
        "_sinceVersion": {
         "oneof": [
          "sinceVersion"
         ]
        },
        "_sinceAtMs": {
         "oneof": [
          "sinceAtMs"
         ]
        },
        "_tail": {
         "oneof": [
          "tail"
         ]
        }
       },
       "fields": {
        "kinds": {
         "rule": "repeated",
         "type": "ObjectKind",
         "id": 1
        },
        "ids": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "serviceId": {
         "type": "string",
         "id": 3
        },
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 5
        },
        "nodeId": {
         "type": "string",
         "id": 6
        },
        "sinceVersion": {
         "type": "uint64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "tail": {
         "type": "uint32",
         "id": 260,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "WatchEvent": {
       "fields": {
        "action": {
         "type": "ChangeAction",
         "id": 1
        },
        "object": {
         "type": "AnyObject",
         "id": 2,
         "options": {}
        }
       }
      },
      "WatchResponse": {
       "oneofs": {
        "_continues": {
         "oneof": [
          "continues"
         ]
        },
        "_completeSinceAtMs": {
         "oneof": [
          "completeSinceAtMs"
         ]
        },
        "_atMs": {
         "oneof": [
          "atMs"
         ]
        },
        "_warning": {
         "oneof": [
          "warning"
         ]
        },
        "_replayEnded": {
         "oneof": [
          "replayEnded"
         ]
        }
       },
       "fields": {
        "events": {
         "rule": "repeated",
         "type": "WatchEvent",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "continues": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "completeSinceAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "atMs": {
         "type": "int64",
         "id": 260,
         "options": {
          "proto3_optional": true
         }
        },
        "warning": {
         "type": "string",
         "id": 261,
         "options": {
          "proto3_optional": true
         }
        },
        "replayEnded": {
         "type": "bool",
         "id": 262,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetManagerStatusRequest": {
       "fields": {}
      },
      "RaftMemberStatus": {
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "voter": {
         "type": "bool",
         "id": 4
        },
        "reachability": {
         "type": "Reachability",
         "id": 5
        },
        "featureLevel": {
         "type": "uint32",
         "id": 6
        }
       }
      },
      "GetManagerStatusResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "raftId": {
         "type": "string",
         "id": 2
        },
        "role": {
         "type": "string",
         "id": 3
        },
        "leaderRaftId": {
         "type": "string",
         "id": 4
        },
        "term": {
         "type": "uint64",
         "id": 5
        },
        "commitIndex": {
         "type": "uint64",
         "id": 6
        },
        "appliedIndex": {
         "type": "uint64",
         "id": 7
        },
        "members": {
         "rule": "repeated",
         "type": "RaftMemberStatus",
         "id": 8
        },
        "version": {
         "type": "string",
         "id": 9
        },
        "featureLevel": {
         "type": "uint32",
         "id": 10
        }
       }
      },
      "BackUpClusterRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "stale": {
         "type": "bool",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "BackupHeader": {
       "fields": {
        "clusterId": {
         "type": "string",
         "id": 1
        },
        "clusterName": {
         "type": "string",
         "id": 2
        },
        "appliedIndex": {
         "type": "uint64",
         "id": 3
        },
        "term": {
         "type": "uint64",
         "id": 4
        },
        "takenAtMs": {
         "type": "int64",
         "id": 5
        },
        "nodeId": {
         "type": "string",
         "id": 6
        },
        "version": {
         "type": "string",
         "id": 7
        },
        "stale": {
         "type": "bool",
         "id": 8
        }
       }
      },
      "BackupData": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        }
       }
      },
      "BackupEnd": {
       "fields": {
        "sizeBytes": {
         "type": "uint64",
         "id": 1
        },
        "digest": {
         "type": "bytes",
         "id": 2
        }
       }
      },
      "BackUpClusterResponse": {
       "oneofs": {
        "kind": {
         "oneof": [
          "header",
          "data",
          "end"
         ]
        }
       },
       "fields": {
        "header": {
         "type": "BackupHeader",
         "id": 1
        },
        "data": {
         "type": "BackupData",
         "id": 2
        },
        "end": {
         "type": "BackupEnd",
         "id": 3
        }
       }
      },
      "GetRecoveryStatusRequest": {
       "fields": {}
      },
      "RecoveryMember": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "hostname": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "voter": {
         "type": "bool",
         "id": 4
        },
        "reachable": {
         "type": "bool",
         "id": 5
        }
       }
      },
      "GetRecoveryStatusResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "leaderAddress": {
         "type": "string",
         "id": 3
        },
        "term": {
         "type": "uint64",
         "id": 4
        },
        "commitIndex": {
         "type": "uint64",
         "id": 5
        },
        "appliedIndex": {
         "type": "uint64",
         "id": 6
        },
        "members": {
         "rule": "repeated",
         "type": "RecoveryMember",
         "id": 7
        },
        "refusal": {
         "type": "string",
         "id": 8
        }
       }
      },
      "ForceNewClusterRequest": {
       "fields": {}
      },
      "ForceNewClusterResponse": {
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "dropped": {
         "rule": "repeated",
         "type": "RecoveryMember",
         "id": 2
        },
        "unconfirmedEntries": {
         "type": "uint64",
         "id": 3
        },
        "setAsidePath": {
         "type": "string",
         "id": 4
        }
       }
      },
      "RejoinClusterRequest": {
       "fields": {
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "RejoinClusterResponse": {
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "setAsidePath": {
         "type": "string",
         "id": 2
        }
       }
      },
      "RestoreHeader": {
       "fields": {
        "advertiseAddress": {
         "type": "string",
         "id": 1
        },
        "listenAddress": {
         "type": "string",
         "id": 2
        },
        "backup": {
         "type": "BackupHeader",
         "id": 3,
         "options": {}
        }
       }
      },
      "RestoreClusterRequest": {
       "oneofs": {
        "kind": {
         "oneof": [
          "header",
          "data",
          "end"
         ]
        }
       },
       "fields": {
        "header": {
         "type": "RestoreHeader",
         "id": 1
        },
        "data": {
         "type": "BackupData",
         "id": 2
        },
        "end": {
         "type": "BackupEnd",
         "id": 3
        }
       }
      },
      "RestoreClusterResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "advertiseAddress": {
         "type": "string",
         "id": 3
        },
        "formerManagerIds": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "RotateDataKeyRequest": {
       "fields": {}
      },
      "RotateDataKeyResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "keyCheck": {
         "type": "string",
         "id": 2
        },
        "filesWithEarlierKeys": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "Autolock": {
       "fields": {
        "unlockKey": {
         "type": "string",
         "id": 1
        },
        "pendingUnlockKey": {
         "type": "string",
         "id": 2
        },
        "enabled": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "AutolockAction": {
       "values": {
        "AUTOLOCK_ACTION_UNSPECIFIED": 0,
        "AUTOLOCK_ACTION_ENABLE": 1,
        "AUTOLOCK_ACTION_DISABLE": 2,
        "AUTOLOCK_ACTION_ROTATE": 3
       }
      },
      "UpdateAutolockRequest": {
       "fields": {
        "action": {
         "type": "AutolockAction",
         "id": 1
        }
       }
      },
      "UpdateAutolockResponse": {
       "fields": {
        "unlockKey": {
         "type": "string",
         "id": 1
        },
        "pending": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "GetUnlockKeyRequest": {
       "fields": {}
      },
      "GetUnlockKeyResponse": {
       "fields": {
        "unlockKey": {
         "type": "string",
         "id": 1
        },
        "pending": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "ConfirmUnlockKeyRequest": {
       "fields": {
        "unlockKey": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ConfirmUnlockKeyResponse": {
       "fields": {}
      },
      "UnlockRequest": {
       "fields": {
        "unlockKey": {
         "type": "string",
         "id": 1
        }
       }
      },
      "UnlockResponse": {
       "fields": {}
      },
      "GetNodeKeyRequest": {
       "fields": {}
      },
      "GetNodeKeyResponse": {
       "fields": {
        "privateKey": {
         "type": "string",
         "id": 1
        }
       }
      },
      "Node": {
       "oneofs": {
        "_usableSinceAtMs": {
         "oneof": [
          "usableSinceAtMs"
         ]
        },
        "_drainStartedAtMs": {
         "oneof": [
          "drainStartedAtMs"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "NodeSpec",
         "id": 3,
         "options": {}
        },
        "role": {
         "type": "NodeRole",
         "id": 4
        },
        "description": {
         "type": "NodeDescription",
         "id": 5
        },
        "status": {
         "type": "NodeStatus",
         "id": 6,
         "options": {}
        },
        "manager": {
         "type": "ManagerStatus",
         "id": 7
        },
        "meshIndex": {
         "type": "uint32",
         "id": 8
        },
        "containerAttachments": {
         "rule": "repeated",
         "type": "ContainerAttachment",
         "id": 9
        },
        "usableSinceAtMs": {
         "type": "int64",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "drainStartedAtMs": {
         "type": "int64",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "stalls": {
         "type": "NodeStalls",
         "id": 760
        },
        "evacuation": {
         "type": "NodeEvacuation",
         "id": 920
        },
        "hostData": {
         "type": "HostDataRecords",
         "id": 1110
        }
       }
      },
      "HostDataRecords": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "HostDataRecord",
         "id": 1
        }
       }
      },
      "HostDataRecord": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "serviceName": {
         "type": "string",
         "id": 2
        },
        "paths": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "isLocal": {
         "type": "bool",
         "id": 6
        }
       },
       "reserved": [
        [
         4,
         4
        ],
        [
         5,
         5
        ]
       ]
      },
      "NodeEvacuation": {
       "fields": {
        "bootId": {
         "type": "string",
         "id": 1
        },
        "startedAtMs": {
         "type": "int64",
         "id": 2
        },
        "durationMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "NodeStalls": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "NodeStall",
         "id": 1
        }
       }
      },
      "NodeStall": {
       "fields": {
        "endedAtMs": {
         "type": "int64",
         "id": 1
        },
        "downMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "JobRunCause": {
       "values": {
        "JOB_RUN_CAUSE_UNSPECIFIED": 0,
        "JOB_RUN_CAUSE_SPEC": 1,
        "JOB_RUN_CAUSE_SCHEDULE": 2,
        "JOB_RUN_CAUSE_REQUEST": 3
       }
      },
      "JobRunState": {
       "values": {
        "JOB_RUN_STATE_UNSPECIFIED": 0,
        "JOB_RUN_STATE_RUNNING": 1,
        "JOB_RUN_STATE_SUCCEEDED": 2,
        "JOB_RUN_STATE_FAILED": 3,
        "JOB_RUN_STATE_REPLACED": 4
       }
      },
      "JobRun": {
       "oneofs": {
        "_scheduledAtMs": {
         "oneof": [
          "scheduledAtMs"
         ]
        },
        "_endedAtMs": {
         "oneof": [
          "endedAtMs"
         ]
        },
        "_skipped": {
         "oneof": [
          "skipped"
         ]
        },
        "_abandoned": {
         "oneof": [
          "abandoned"
         ]
        }
       },
       "fields": {
        "iteration": {
         "type": "uint64",
         "id": 1
        },
        "cause": {
         "type": "JobRunCause",
         "id": 2
        },
        "specVersion": {
         "type": "uint64",
         "id": 3
        },
        "scheduledAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "startedAtMs": {
         "type": "int64",
         "id": 5
        },
        "endedAtMs": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "state": {
         "type": "JobRunState",
         "id": 7
        },
        "message": {
         "type": "string",
         "id": 8
        },
        "completedTasks": {
         "type": "uint32",
         "id": 9
        },
        "desiredTasks": {
         "type": "uint32",
         "id": 10
        },
        "skipped": {
         "type": "bool",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "abandoned": {
         "type": "bool",
         "id": 1120,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "JobScheduleStatus": {
       "oneofs": {
        "_skippedAtMs": {
         "oneof": [
          "skippedAtMs"
         ]
        },
        "_rewoundFromMs": {
         "oneof": [
          "rewoundFromMs"
         ]
        }
       },
       "fields": {
        "schedule": {
         "type": "string",
         "id": 1
        },
        "settledUntilMs": {
         "type": "int64",
         "id": 2
        },
        "skippedAtMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "skipReason": {
         "type": "string",
         "id": 4
        },
        "rewoundFromMs": {
         "type": "int64",
         "id": 440,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "JobStatus": {
       "fields": {
        "iteration": {
         "type": "uint64",
         "id": 1
        },
        "runs": {
         "rule": "repeated",
         "type": "JobRun",
         "id": 2
        },
        "schedule": {
         "type": "JobScheduleStatus",
         "id": 3
        },
        "formerSuccess": {
         "type": "JobRun",
         "id": 4
        }
       }
      },
      "FieldChange": {
       "oneofs": {
        "_value": {
         "oneof": [
          "value"
         ]
        }
       },
       "fields": {
        "path": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "value": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ServiceVersion": {
       "oneofs": {
        "_rolledBackTo": {
         "oneof": [
          "rolledBackTo"
         ]
        }
       },
       "fields": {
        "version": {
         "type": "uint64",
         "id": 1
        },
        "changes": {
         "rule": "repeated",
         "type": "FieldChange",
         "id": 2
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 3
        },
        "rolledBackTo": {
         "type": "uint64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "updateStatus": {
         "type": "UpdateStatus",
         "id": 5
        },
        "specVersion": {
         "type": "uint64",
         "id": 6
        }
       }
      },
      "ServiceHistory": {
       "oneofs": {
        "_rolledBackTo": {
         "oneof": [
          "rolledBackTo"
         ]
        }
       },
       "fields": {
        "version": {
         "type": "uint64",
         "id": 1
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2
        },
        "rolledBackTo": {
         "type": "uint64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "former": {
         "rule": "repeated",
         "type": "ServiceVersion",
         "id": 4
        }
       }
      },
      "AutoscaleOutcome": {
       "values": {
        "AUTOSCALE_OUTCOME_UNSPECIFIED": 0,
        "AUTOSCALE_OUTCOME_SCALED_UP": 1,
        "AUTOSCALE_OUTCOME_SCALED_DOWN": 2,
        "AUTOSCALE_OUTCOME_STEADY": 3,
        "AUTOSCALE_OUTCOME_AT_MAXIMUM": 4,
        "AUTOSCALE_OUTCOME_AT_MINIMUM": 5,
        "AUTOSCALE_OUTCOME_COOLING_DOWN": 6,
        "AUTOSCALE_OUTCOME_UNMEASURED": 7
       }
      },
      "AutoscaleStatus": {
       "fields": {
        "outcome": {
         "type": "AutoscaleOutcome",
         "id": 1
        },
        "reason": {
         "type": "string",
         "id": 2
        },
        "decidedAtMs": {
         "type": "int64",
         "id": 3
        },
        "lastChange": {
         "type": "AutoscaleChange",
         "id": 4
        }
       }
      },
      "AutoscaleChange": {
       "fields": {
        "fromReplicas": {
         "type": "uint32",
         "id": 1
        },
        "toReplicas": {
         "type": "uint32",
         "id": 2
        },
        "atMs": {
         "type": "int64",
         "id": 3
        },
        "reason": {
         "type": "string",
         "id": 4
        }
       }
      },
      "Service": {
       "oneofs": {
        "_skippedSpecVersion": {
         "oneof": [
          "skippedSpecVersion"
         ]
        },
        "_retiring": {
         "oneof": [
          "retiring"
         ]
        },
        "_privateContainerName": {
         "oneof": [
          "privateContainerName"
         ]
        },
        "_requestedSpecVersion": {
         "oneof": [
          "requestedSpecVersion"
         ]
        },
        "_migrationSpecVersion": {
         "oneof": [
          "migrationSpecVersion"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "ServiceSpec",
         "id": 3,
         "options": {}
        },
        "specVersion": {
         "type": "uint64",
         "id": 4
        },
        "endpoint": {
         "type": "Endpoint",
         "id": 7,
         "options": {}
        },
        "updateStatus": {
         "type": "UpdateStatus",
         "id": 8
        },
        "jobStatus": {
         "type": "JobStatus",
         "id": 9
        },
        "history": {
         "type": "ServiceHistory",
         "id": 10
        },
        "registryCredentials": {
         "type": "RegistryCredentials",
         "id": 11
        },
        "autoscaleStatus": {
         "type": "AutoscaleStatus",
         "id": 12
        },
        "formerCredentials": {
         "type": "FormerCredentials",
         "id": 440
        },
        "skippedSpecVersion": {
         "type": "uint64",
         "id": 500,
         "options": {
          "proto3_optional": true
         }
        },
        "rolledBackImages": {
         "type": "RolledBackImages",
         "id": 520
        },
        "retiring": {
         "type": "bool",
         "id": 720,
         "options": {
          "proto3_optional": true
         }
        },
        "sharing": {
         "type": "SharingDecisions",
         "id": 721
        },
        "privateContainerName": {
         "type": "bool",
         "id": 722,
         "options": {
          "proto3_optional": true
         }
        },
        "failingRoutes": {
         "type": "FailingRoutes",
         "id": 1420
        },
        "runOrder": {
         "type": "RunOrder",
         "id": 723
        },
        "requestedSpecVersion": {
         "type": "uint64",
         "id": 724,
         "options": {
          "proto3_optional": true
         }
        },
        "migrationSpecVersion": {
         "type": "uint64",
         "id": 725,
         "options": {
          "proto3_optional": true
         }
        }
       },
       "reserved": [
        [
         5,
         5
        ],
        [
         6,
         6
        ]
       ]
      },
      "RunOrder": {
       "fields": {
        "afterServiceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "besideServiceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "FailingRoutes": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2
        },
        "requestCount": {
         "type": "uint64",
         "id": 3
        },
        "failedCount": {
         "type": "uint64",
         "id": 4
        },
        "precededBy": {
         "type": "string",
         "id": 5
        }
       }
      },
      "SharingDecisions": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "SharingDecision",
         "id": 1
        }
       }
      },
      "SharingDecision": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "allowed": {
         "type": "bool",
         "id": 2
        },
        "sequence": {
         "type": "uint64",
         "id": 3
        }
       }
      },
      "FormerCredentials": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "RegistryCredentials",
         "id": 1
        }
       }
      },
      "Task": {
       "oneofs": {
        "_startNotBeforeMs": {
         "oneof": [
          "startNotBeforeMs"
         ]
        },
        "_jobIteration": {
         "oneof": [
          "jobIteration"
         ]
        },
        "_holdReason": {
         "oneof": [
          "holdReason"
         ]
        },
        "_stopReason": {
         "oneof": [
          "stopReason"
         ]
        },
        "_standsInFor": {
         "oneof": [
          "standsInFor"
         ]
        },
        "_stranded": {
         "oneof": [
          "stranded"
         ]
        },
        "_keepsAnonymousVolumes": {
         "oneof": [
          "keepsAnonymousVolumes"
         ]
        },
        "_completedLate": {
         "oneof": [
          "completedLate"
         ]
        },
        "_createdAfterMs": {
         "oneof": [
          "createdAfterMs"
         ]
        },
        "_hostname": {
         "oneof": [
          "hostname"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "serviceId": {
         "type": "string",
         "id": 3
        },
        "serviceName": {
         "type": "string",
         "id": 4
        },
        "slot": {
         "type": "uint32",
         "id": 5
        },
        "nodeId": {
         "type": "string",
         "id": 6
        },
        "spec": {
         "type": "TaskSpec",
         "id": 7,
         "options": {}
        },
        "specVersion": {
         "type": "uint64",
         "id": 8
        },
        "desiredState": {
         "type": "TaskState",
         "id": 9
        },
        "status": {
         "type": "TaskStatus",
         "id": 10,
         "options": {}
        },
        "networks": {
         "rule": "repeated",
         "type": "NetworkAttachment",
         "id": 11
        },
        "ports": {
         "rule": "repeated",
         "type": "PortConfig",
         "id": 12
        },
        "startNotBeforeMs": {
         "type": "int64",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "replacesTaskId": {
         "type": "string",
         "id": 14
        },
        "jobIteration": {
         "type": "uint64",
         "id": 15,
         "options": {
          "proto3_optional": true
         }
        },
        "holdReason": {
         "type": "string",
         "id": 16,
         "options": {
          "proto3_optional": true
         }
        },
        "restarts": {
         "type": "RestartRecord",
         "id": 17
        },
        "assignedResources": {
         "type": "GenericResources",
         "id": 18
        },
        "stopReason": {
         "type": "string",
         "id": 19,
         "options": {
          "proto3_optional": true
         }
        },
        "relocation": {
         "type": "Relocation",
         "id": 20
        },
        "volumes": {
         "type": "TaskVolumes",
         "id": 50
        },
        "serviceLabels": {
         "type": "ServiceLabels",
         "id": 51
        },
        "standsInFor": {
         "type": "string",
         "id": 760,
         "options": {
          "proto3_optional": true
         }
        },
        "stranded": {
         "type": "bool",
         "id": 761,
         "options": {
          "proto3_optional": true
         }
        },
        "keepsAnonymousVolumes": {
         "type": "bool",
         "id": 1100,
         "options": {
          "proto3_optional": true
         }
        },
        "hostData": {
         "type": "HostData",
         "id": 1110
        },
        "completedLate": {
         "type": "bool",
         "id": 1101,
         "options": {
          "proto3_optional": true
         }
        },
        "createdAfterMs": {
         "type": "int64",
         "id": 1102,
         "options": {
          "proto3_optional": true
         }
        },
        "hostname": {
         "type": "string",
         "id": 1510,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "HostData": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "hostname": {
         "type": "string",
         "id": 2
        },
        "paths": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "isLocal": {
         "type": "bool",
         "id": 6
        }
       },
       "reserved": [
        [
         4,
         4
        ],
        [
         5,
         5
        ]
       ]
      },
      "ServiceLabels": {
       "fields": {
        "items": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "Relocation": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "atMs": {
         "type": "int64",
         "id": 2
        },
        "reason": {
         "type": "string",
         "id": 3
        }
       }
      },
      "RestartRecord": {
       "fields": {
        "count": {
         "type": "uint32",
         "id": 1
        },
        "inARow": {
         "type": "uint32",
         "id": 2
        }
       }
      },
      "Network": {
       "oneofs": {
        "_privateEngineName": {
         "oneof": [
          "privateEngineName"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "NetworkSpec",
         "id": 3,
         "options": {}
        },
        "vni": {
         "type": "uint32",
         "id": 4
        },
        "subnet": {
         "type": "string",
         "id": 5
        },
        "gateway": {
         "type": "string",
         "id": 6
        },
        "ipv6": {
         "type": "Ipv6Subnet",
         "id": 16
        },
        "addressBlocks": {
         "rule": "repeated",
         "type": "AddressBlock",
         "id": 7
        },
        "allocationError": {
         "type": "string",
         "id": 8
        },
        "privateEngineName": {
         "type": "bool",
         "id": 680,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Secret": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "SecretSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "Config": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "ConfigSpec",
         "id": 3,
         "options": {}
        }
       }
      },
      "ImageName": {
       "oneofs": {
        "_replaced": {
         "oneof": [
          "replaced"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "imageId": {
         "type": "string",
         "id": 3
        },
        "inRegistry": {
         "type": "bool",
         "id": 4
        },
        "staleNodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "replaced": {
         "type": "bool",
         "id": 1220,
         "options": {
          "proto3_optional": true
         }
        },
        "platforms": {
         "type": "ImagePlatforms",
         "id": 1260
        },
        "owners": {
         "type": "ImageOwners",
         "id": 1261
        },
        "buildOrigin": {
         "type": "BuildOrigin",
         "id": 1520
        }
       }
      },
      "BuildOrigin": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "inputsDigest": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ImagePlatforms": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "Platform",
         "id": 1
        }
       }
      },
      "ImageOwners": {
       "fields": {
        "stacks": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "byLimitedUser": {
         "type": "bool",
         "id": 2
        },
        "images": {
         "rule": "repeated",
         "type": "StackImage",
         "id": 3
        }
       }
      },
      "StackImage": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "imageId": {
         "type": "string",
         "id": 2
        },
        "platforms": {
         "type": "ImagePlatforms",
         "id": 3
        },
        "setAtMs": {
         "type": "int64",
         "id": 4
        }
       }
      },
      "JoinTokens": {
       "fields": {
        "worker": {
         "type": "string",
         "id": 1
        },
        "manager": {
         "type": "string",
         "id": 2
        }
       }
      },
      "RootCa": {
       "oneofs": {
        "_rotationCount": {
         "oneof": [
          "rotationCount"
         ]
        },
        "_bundleCertificate": {
         "oneof": [
          "bundleCertificate"
         ]
        }
       },
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "privateKey": {
         "type": "string",
         "id": 2
        },
        "joinTokens": {
         "type": "JoinTokens",
         "id": 3,
         "options": {}
        },
        "rotation": {
         "type": "RootRotation",
         "id": 200
        },
        "retired": {
         "type": "RetiredRoots",
         "id": 201
        },
        "rotationCount": {
         "type": "uint32",
         "id": 202,
         "options": {
          "proto3_optional": true
         }
        },
        "bundleCertificate": {
         "type": "string",
         "id": 203,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RootRotation": {
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "privateKey": {
         "type": "string",
         "id": 2
        },
        "crossSignedCertificate": {
         "type": "string",
         "id": 3
        },
        "digest": {
         "type": "string",
         "id": 4
        },
        "startedAtMs": {
         "type": "int64",
         "id": 5
        },
        "switchedManagerIds": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "renewsWorkers": {
         "type": "bool",
         "id": 7
        },
        "renewingNodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 8
        }
       }
      },
      "RetiredRoots": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "RetiredRoot",
         "id": 1
        }
       }
      },
      "RetiredRoot": {
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "crossSignedCertificate": {
         "type": "string",
         "id": 2
        }
       }
      },
      "Cluster": {
       "oneofs": {
        "_rebalanceRequestedAtMs": {
         "oneof": [
          "rebalanceRequestedAtMs"
         ]
        },
        "_reservedRange": {
         "oneof": [
          "reservedRange"
         ]
        },
        "_encryptionFailure": {
         "oneof": [
          "encryptionFailure"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "ClusterSpec",
         "id": 3,
         "options": {}
        },
        "rootCa": {
         "type": "RootCa",
         "id": 4,
         "options": {}
        },
        "defaultNetworkId": {
         "type": "string",
         "id": 5
        },
        "featureLevel": {
         "type": "uint32",
         "id": 6
        },
        "rebalanceRequestedAtMs": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "autolock": {
         "type": "Autolock",
         "id": 180
        },
        "redisArchive": {
         "type": "RedisArchiveSettings",
         "id": 280
        },
        "backups": {
         "type": "BackupSettings",
         "id": 281
        },
        "reservedRange": {
         "type": "string",
         "id": 420,
         "options": {
          "proto3_optional": true
         }
        },
        "proxy": {
         "type": "ProxySettings",
         "id": 560
        },
        "proxyKeys": {
         "type": "ProxyKeys",
         "id": 561
        },
        "encryption": {
         "type": "ClusterEncryption",
         "id": 900
        },
        "encryptionFailure": {
         "type": "string",
         "id": 901,
         "options": {
          "proto3_optional": true
         }
        },
        "failingControllers": {
         "type": "FailingControllers",
         "id": 950
        },
        "removedNodes": {
         "type": "RemovedNodes",
         "id": 1120
        },
        "loneImages": {
         "type": "LoneImages",
         "id": 1220
        }
       }
      },
      "LoneImages": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "LoneImage",
         "id": 1
        }
       }
      },
      "LoneImage": {
       "fields": {
        "imageId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "reason": {
         "type": "string",
         "id": 3
        }
       }
      },
      "RemovedNodes": {
       "fields": {
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "FailingControllers": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "FailingController",
         "id": 1
        }
       }
      },
      "FailingController": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "keyCount": {
         "type": "uint32",
         "id": 2
        }
       }
      },
      "ClusterEncryption": {
       "oneofs": {
        "_probed": {
         "oneof": [
          "probed"
         ]
        }
       },
       "fields": {
        "enabled": {
         "type": "bool",
         "id": 1
        },
        "stage": {
         "type": "uint32",
         "id": 2
        },
        "probed": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RolledBackImages": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "Backups": {
       "methods": {
        "UpdateBackupSettings": {
         "requestType": "UpdateBackupSettingsRequest",
         "responseType": "UpdateBackupSettingsResponse"
        },
        "BackUpVolume": {
         "requestType": "BackUpVolumeRequest",
         "responseType": "BackUpVolumeResponse"
        },
        "ListVolumeBackups": {
         "requestType": "ListVolumeBackupsRequest",
         "responseType": "ListVolumeBackupsResponse"
        },
        "RestoreVolume": {
         "requestType": "RestoreVolumeRequest",
         "responseType": "RestoreVolumeResponse"
        },
        "UndoVolumeRestore": {
         "requestType": "UndoVolumeRestoreRequest",
         "responseType": "UndoVolumeRestoreResponse"
        },
        "VerifyVolume": {
         "requestType": "VerifyVolumeRequest",
         "responseType": "VerifyVolumeResponse"
        },
        "FetchBackupFiles": {
         "requestType": "FetchBackupFilesRequest",
         "responseType": "FetchBackupFilesResponse",
         "responseStream": true
        },
        "BackUpArtifacts": {
         "requestType": "BackUpArtifactsRequest",
         "responseType": "BackUpArtifactsResponse",
         "responseStream": true
        }
       }
      },
      "BackupSettings": {
       "oneofs": {
        "_setAtMs": {
         "oneof": [
          "setAtMs"
         ]
        },
        "_emptyAtMs": {
         "oneof": [
          "emptyAtMs"
         ]
        }
       },
       "fields": {
        "repository": {
         "type": "string",
         "id": 1
        },
        "passwordSecretId": {
         "type": "string",
         "id": 2
        },
        "credentialsSecretId": {
         "type": "string",
         "id": 3
        },
        "state": {
         "type": "StateBackups",
         "id": 4
        },
        "prunedAtMs": {
         "type": "int64",
         "id": 5
        },
        "pruneError": {
         "type": "string",
         "id": 6
        },
        "setAtMs": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "emptyAtMs": {
         "type": "int64",
         "id": 990,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "StateBackups": {
       "oneofs": {
        "_succeededAtMs": {
         "oneof": [
          "succeededAtMs"
         ]
        },
        "_succeededIn": {
         "oneof": [
          "succeededIn"
         ]
        },
        "_repositorySinceMs": {
         "oneof": [
          "repositorySinceMs"
         ]
        }
       },
       "fields": {
        "schedule": {
         "type": "BackupSchedule",
         "id": 1,
         "options": {}
        },
        "retention": {
         "type": "BackupRetention",
         "id": 2,
         "options": {}
        },
        "passphraseSecretId": {
         "type": "string",
         "id": 3
        },
        "status": {
         "type": "BackupScheduleStatus",
         "id": 4
        },
        "succeededAtMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "runs": {
         "rule": "repeated",
         "type": "StateBackupRun",
         "id": 6
        },
        "succeededIn": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "repositorySinceMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "StateBackupRun": {
       "oneofs": {
        "_unsaved": {
         "oneof": [
          "unsaved"
         ]
        }
       },
       "fields": {
        "endedAtMs": {
         "type": "int64",
         "id": 1
        },
        "snapshotId": {
         "type": "string",
         "id": 2
        },
        "error": {
         "type": "string",
         "id": 3
        },
        "unsaved": {
         "type": "string",
         "id": 1200,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "BackupSchedule": {
       "fields": {
        "cron": {
         "type": "string",
         "id": 1
        },
        "timeZone": {
         "type": "string",
         "id": 2
        }
       }
      },
      "BackupScheduleStatus": {
       "fields": {
        "schedule": {
         "type": "BackupSchedule",
         "id": 1,
         "options": {}
        },
        "sinceMs": {
         "type": "int64",
         "id": 2
        },
        "handledUntilMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "BackupRetention": {
       "fields": {
        "last": {
         "type": "uint32",
         "id": 1
        },
        "hourly": {
         "type": "uint32",
         "id": 2
        },
        "daily": {
         "type": "uint32",
         "id": 3
        },
        "weekly": {
         "type": "uint32",
         "id": 4
        },
        "monthly": {
         "type": "uint32",
         "id": 5
        },
        "yearly": {
         "type": "uint32",
         "id": 6
        }
       }
      },
      "BackupMethod": {
       "values": {
        "BACKUP_METHOD_UNSPECIFIED": 0,
        "BACKUP_METHOD_STOP": 1,
        "BACKUP_METHOD_PAUSE": 2,
        "BACKUP_METHOD_LIVE": 3,
        "BACKUP_METHOD_DUMP": 4
       }
      },
      "VolumeBackupPolicies": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "VolumeBackupPolicy",
         "id": 1
        }
       }
      },
      "VolumeBackupPolicy": {
       "oneofs": {
        "_database": {
         "oneof": [
          "database"
         ]
        }
       },
       "fields": {
        "volume": {
         "type": "string",
         "id": 1
        },
        "method": {
         "type": "BackupMethod",
         "id": 2
        },
        "schedule": {
         "type": "BackupSchedule",
         "id": 3
        },
        "retention": {
         "type": "BackupRetention",
         "id": 4,
         "options": {}
        },
        "dumpCommand": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "restoreCommand": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "verification": {
         "type": "VerificationPolicy",
         "id": 7
        },
        "database": {
         "type": "string",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "StoredBackupPolicy": {
       "fields": {
        "policy": {
         "type": "VolumeBackupPolicy",
         "id": 1,
         "options": {}
        },
        "serviceId": {
         "type": "string",
         "id": 2
        },
        "stack": {
         "type": "string",
         "id": 3
        },
        "hasCommands": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "FoundBackups": {
       "oneofs": {
        "_takenAtMs": {
         "oneof": [
          "takenAtMs"
         ]
        }
       },
       "fields": {
        "checkedAtMs": {
         "type": "int64",
         "id": 1
        },
        "takenAtMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "hasVerified": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "VerificationPolicy": {
       "fields": {
        "schedule": {
         "type": "BackupSchedule",
         "id": 1
        },
        "checkCommand": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "VolumeBackupStatus": {
       "oneofs": {
        "_succeededAtMs": {
         "oneof": [
          "succeededAtMs"
         ]
        },
        "_error": {
         "oneof": [
          "error"
         ]
        },
        "_restoredAtMs": {
         "oneof": [
          "restoredAtMs"
         ]
        },
        "_nodeId": {
         "oneof": [
          "nodeId"
         ]
        },
        "_untidy": {
         "oneof": [
          "untidy"
         ]
        },
        "_retentionDue": {
         "oneof": [
          "retentionDue"
         ]
        },
        "_generation": {
         "oneof": [
          "generation"
         ]
        },
        "_repositorySinceMs": {
         "oneof": [
          "repositorySinceMs"
         ]
        },
        "_clockSkewMs": {
         "oneof": [
          "clockSkewMs"
         ]
        }
       },
       "fields": {
        "succeededAtMs": {
         "type": "int64",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "error": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "schedule": {
         "type": "BackupScheduleStatus",
         "id": 3
        },
        "restoredAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "nodeId": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "untidy": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "retentionDue": {
         "type": "bool",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "verification": {
         "type": "VerificationStatus",
         "id": 8
        },
        "generation": {
         "type": "int64",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "repositorySinceMs": {
         "type": "int64",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "clockSkewMs": {
         "type": "int64",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "quoted": {
         "type": "QuotedOutput",
         "id": 1530
        }
       }
      },
      "VerificationStatus": {
       "oneofs": {
        "_error": {
         "oneof": [
          "error"
         ]
        },
        "_succeededAtMs": {
         "oneof": [
          "succeededAtMs"
         ]
        },
        "_failedSnapshotId": {
         "oneof": [
          "failedSnapshotId"
         ]
        },
        "_rejectedBy": {
         "oneof": [
          "rejectedBy"
         ]
        }
       },
       "fields": {
        "verified": {
         "type": "VerifiedBackup",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "schedule": {
         "type": "BackupScheduleStatus",
         "id": 3
        },
        "succeededAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "failedSnapshotId": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "rejected": {
         "type": "RejectedBackups",
         "id": 6
        },
        "rejectedBy": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "quoted": {
         "type": "QuotedOutput",
         "id": 1530
        }
       },
       "reserved": [
        [
         8,
         8
        ],
        "passed_by"
       ]
      },
      "RejectedBackups": {
       "fields": {
        "snapshotIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "VerifiedBackup": {
       "oneofs": {
        "_repositorySinceMs": {
         "oneof": [
          "repositorySinceMs"
         ]
        }
       },
       "fields": {
        "snapshotId": {
         "type": "string",
         "id": 1
        },
        "takenAtMs": {
         "type": "int64",
         "id": 2
        },
        "verifiedAtMs": {
         "type": "int64",
         "id": 3
        },
        "passedHealthCheck": {
         "type": "bool",
         "id": 4
        },
        "passedCheckCommand": {
         "type": "bool",
         "id": 5
        },
        "repositorySinceMs": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "VolumeSnapshot": {
       "oneofs": {
        "_stack": {
         "oneof": [
          "stack"
         ]
        },
        "_identity": {
         "oneof": [
          "identity"
         ]
        },
        "_generation": {
         "oneof": [
          "generation"
         ]
        },
        "_setId": {
         "oneof": [
          "setId"
         ]
        },
        "_formerId": {
         "oneof": [
          "formerId"
         ]
        },
        "_allocatedBytes": {
         "oneof": [
          "allocatedBytes"
         ]
        },
        "_verified": {
         "oneof": [
          "verified"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "volume": {
         "type": "string",
         "id": 2
        },
        "takenAtMs": {
         "type": "int64",
         "id": 3
        },
        "method": {
         "type": "BackupMethod",
         "id": 4
        },
        "sizeBytes": {
         "type": "uint64",
         "id": 5
        },
        "fileCount": {
         "type": "uint64",
         "id": 6
        },
        "clusterId": {
         "type": "string",
         "id": 7
        },
        "stack": {
         "type": "string",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 9
        },
        "identity": {
         "type": "string",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "generation": {
         "type": "int64",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "setId": {
         "type": "string",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        },
        "formerId": {
         "type": "string",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "allocatedBytes": {
         "type": "int64",
         "id": 14,
         "options": {
          "proto3_optional": true
         }
        },
        "verified": {
         "type": "bool",
         "id": 15,
         "options": {
          "proto3_optional": true
         }
        },
        "runs": {
         "type": "CompletedRuns",
         "id": 16
        }
       }
      },
      "CompletedRuns": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "CompletedRun",
         "id": 1
        }
       }
      },
      "CompletedRun": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "number": {
         "type": "uint64",
         "id": 2
        },
        "endedAtMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "UpdateBackupSettingsRequest": {
       "oneofs": {
        "_repository": {
         "oneof": [
          "repository"
         ]
        },
        "_passwordSecret": {
         "oneof": [
          "passwordSecret"
         ]
        },
        "_credentialsSecret": {
         "oneof": [
          "credentialsSecret"
         ]
        },
        "_stateCron": {
         "oneof": [
          "stateCron"
         ]
        },
        "_stateTimeZone": {
         "oneof": [
          "stateTimeZone"
         ]
        },
        "_statePassphraseSecret": {
         "oneof": [
          "statePassphraseSecret"
         ]
        }
       },
       "fields": {
        "repository": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "passwordSecret": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "credentialsSecret": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "stateCron": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "stateTimeZone": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "stateRetention": {
         "type": "BackupRetention",
         "id": 6
        },
        "statePassphraseSecret": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UpdateBackupSettingsResponse": {
       "fields": {
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "BackUpArtifactsRequest": {
       "fields": {}
      },
      "BackUpArtifactsResponse": {
       "fields": {
        "subject": {
         "type": "string",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        }
       }
      },
      "BackUpVolumeRequest": {
       "oneofs": {
        "_method": {
         "oneof": [
          "method"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "method": {
         "type": "BackupMethod",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "allowEmpty": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "BackUpVolumeResponse": {
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "ListVolumeBackupsRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ListVolumeBackupsResponse": {
       "fields": {
        "snapshots": {
         "rule": "repeated",
         "type": "VolumeSnapshot",
         "id": 1
        },
        "failures": {
         "rule": "repeated",
         "type": "VolumeOperation",
         "id": 2
        }
       }
      },
      "RestoreVolumeRequest": {
       "oneofs": {
        "_allowIncomplete": {
         "oneof": [
          "allowIncomplete"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "snapshot": {
         "type": "string",
         "id": 2
        },
        "node": {
         "type": "string",
         "id": 3
        },
        "source": {
         "type": "string",
         "id": 4
        },
        "allowIncomplete": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RestoreVolumeResponse": {
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "snapshot": {
         "type": "VolumeSnapshot",
         "id": 2,
         "options": {}
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "UndoVolumeRestoreRequest": {
       "oneofs": {
        "_force": {
         "oneof": [
          "force"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "force": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UndoVolumeRestoreResponse": {
       "oneofs": {
        "_replacedAtMs": {
         "oneof": [
          "replacedAtMs"
         ]
        }
       },
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "replacedAtMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "VerifyVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "snapshot": {
         "type": "string",
         "id": 2
        }
       }
      },
      "VerifyVolumeResponse": {
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "snapshot": {
         "type": "VolumeSnapshot",
         "id": 2,
         "options": {}
        }
       }
      },
      "FetchBackupFilesRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "snapshot": {
         "type": "string",
         "id": 2
        },
        "path": {
         "type": "string",
         "id": 3
        }
       }
      },
      "FetchBackupFilesResponse": {
       "fields": {
        "found": {
         "type": "FetchedPath",
         "id": 1
        },
        "data": {
         "type": "bytes",
         "id": 2
        },
        "end": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "FetchedPath": {
       "fields": {
        "snapshot": {
         "type": "VolumeSnapshot",
         "id": 1,
         "options": {}
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "name": {
         "type": "string",
         "id": 3
        },
        "directory": {
         "type": "bool",
         "id": 4
        },
        "mode": {
         "type": "uint32",
         "id": 5
        },
        "modifiedAtMs": {
         "type": "int64",
         "id": 6
        },
        "sizeBytes": {
         "type": "int64",
         "id": 7
        }
       }
      },
      "VolumeOperations": {
       "methods": {
        "MoveVolume": {
         "requestType": "MoveVolumeRequest",
         "responseType": "MoveVolumeResponse"
        },
        "WatchVolumeOperation": {
         "requestType": "WatchVolumeOperationRequest",
         "responseType": "WatchVolumeOperationResponse",
         "responseStream": true
        },
        "CancelVolumeOperation": {
         "requestType": "CancelVolumeOperationRequest",
         "responseType": "CancelVolumeOperationResponse"
        }
       }
      },
      "VolumeOperationKind": {
       "values": {
        "VOLUME_OPERATION_KIND_UNSPECIFIED": 0,
        "VOLUME_OPERATION_KIND_MOVE": 1,
        "VOLUME_OPERATION_KIND_BACKUP": 2,
        "VOLUME_OPERATION_KIND_RESTORE": 3
       }
      },
      "VolumeOperationState": {
       "values": {
        "VOLUME_OPERATION_STATE_UNSPECIFIED": 0,
        "VOLUME_OPERATION_STATE_RUNNING": 1,
        "VOLUME_OPERATION_STATE_SUCCEEDED": 2,
        "VOLUME_OPERATION_STATE_FAILED": 3,
        "VOLUME_OPERATION_STATE_CANCELLED": 4
       }
      },
      "VolumeOperation": {
       "oneofs": {
        "_verifies": {
         "oneof": [
          "verifies"
         ]
        },
        "_stoppedAtMs": {
         "oneof": [
          "stoppedAtMs"
         ]
        },
        "_resumedAtMs": {
         "oneof": [
          "resumedAtMs"
         ]
        },
        "_unhealthy": {
         "oneof": [
          "unhealthy"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "kind": {
         "type": "VolumeOperationKind",
         "id": 2
        },
        "targetNodeId": {
         "type": "string",
         "id": 3
        },
        "stopsUsers": {
         "type": "bool",
         "id": 4
        },
        "state": {
         "type": "VolumeOperationState",
         "id": 5
        },
        "phase": {
         "type": "string",
         "id": 6
        },
        "volumes": {
         "rule": "repeated",
         "type": "string",
         "id": 7
        },
        "sourceNodeId": {
         "type": "string",
         "id": 8
        },
        "startedAtMs": {
         "type": "int64",
         "id": 9
        },
        "endedAtMs": {
         "type": "int64",
         "id": 10
        },
        "error": {
         "type": "string",
         "id": 11
        },
        "notes": {
         "rule": "repeated",
         "type": "string",
         "id": 12
        },
        "parameters": {
         "keyType": "string",
         "type": "string",
         "id": 13
        },
        "cancelRequested": {
         "type": "bool",
         "id": 14
        },
        "stoppedContainerIds": {
         "rule": "repeated",
         "type": "string",
         "id": 15
        },
        "needsCleanup": {
         "type": "bool",
         "id": 16
        },
        "verifies": {
         "type": "bool",
         "id": 17,
         "options": {
          "proto3_optional": true
         }
        },
        "stoppedAtMs": {
         "type": "int64",
         "id": 18,
         "options": {
          "proto3_optional": true
         }
        },
        "resumedAtMs": {
         "type": "int64",
         "id": 19,
         "options": {
          "proto3_optional": true
         }
        },
        "unhealthy": {
         "type": "string",
         "id": 20,
         "options": {
          "proto3_optional": true
         }
        },
        "quoted": {
         "type": "QuotedOutput",
         "id": 1530
        }
       }
      },
      "QuotedOutput": {
       "fields": {
        "outputs": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "VolumeOperationHistory": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "VolumeOperation",
         "id": 1
        }
       }
      },
      "MoveVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "node": {
         "type": "string",
         "id": 2
        }
       }
      },
      "MoveVolumeResponse": {
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "warnings": {
         "type": "MoveWarnings",
         "id": 2
        }
       }
      },
      "MoveWarnings": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "WatchVolumeOperationRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "operationId": {
         "type": "string",
         "id": 2
        }
       }
      },
      "WatchVolumeOperationResponse": {
       "oneofs": {
        "_awaited": {
         "oneof": [
          "awaited"
         ]
        }
       },
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        },
        "doneBytes": {
         "type": "int64",
         "id": 2
        },
        "totalBytes": {
         "type": "int64",
         "id": 3
        },
        "awaitedNode": {
         "type": "string",
         "id": 4
        },
        "awaited": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "CancelVolumeOperationRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "CancelVolumeOperationResponse": {
       "fields": {
        "operation": {
         "type": "VolumeOperation",
         "id": 1,
         "options": {}
        }
       }
      },
      "RouteCertificate": {
       "oneofs": {
        "_unusedSinceMs": {
         "oneof": [
          "unusedSinceMs"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "issued": {
         "type": "IssuedCertificate",
         "id": 3
        },
        "error": {
         "type": "string",
         "id": 4
        },
        "acme": {
         "type": "AcmeProgress",
         "id": 5
        },
        "unusedSinceMs": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "challengeRecords": {
         "type": "ChallengeRecords",
         "id": 1300
        }
       }
      },
      "ChallengeRecords": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "ChallengeRecord",
         "id": 1
        }
       }
      },
      "ChallengeRecord": {
       "fields": {
        "zone": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "value": {
         "type": "string",
         "id": 3
        },
        "provider": {
         "type": "string",
         "id": 4
        },
        "secretId": {
         "type": "string",
         "id": 5
        },
        "orderUrl": {
         "type": "string",
         "id": 6
        },
        "state": {
         "type": "ChallengeRecordState",
         "id": 7
        },
        "changedAtMs": {
         "type": "int64",
         "id": 8
        },
        "failedRemovalCount": {
         "type": "uint32",
         "id": 9
        },
        "error": {
         "type": "string",
         "id": 10
        }
       }
      },
      "ChallengeRecordState": {
       "values": {
        "CHALLENGE_RECORD_STATE_UNSPECIFIED": 0,
        "CHALLENGE_RECORD_STATE_REQUESTED": 1,
        "CHALLENGE_RECORD_STATE_PUBLISHED": 2,
        "CHALLENGE_RECORD_STATE_READY": 3
       }
      },
      "IssuedCertificate": {
       "fields": {
        "source": {
         "type": "RouteTls",
         "id": 1
        },
        "chainPem": {
         "type": "string",
         "id": 2
        },
        "keyPem": {
         "type": "string",
         "id": 3
        },
        "notBeforeMs": {
         "type": "int64",
         "id": 4
        },
        "notAfterMs": {
         "type": "int64",
         "id": 5
        },
        "origin": {
         "type": "string",
         "id": 6
        },
        "obtainedAtMs": {
         "type": "int64",
         "id": 7
        }
       }
      },
      "AcmeProgress": {
       "oneofs": {
        "_retryRequested": {
         "oneof": [
          "retryRequested"
         ]
        }
       },
       "fields": {
        "directory": {
         "type": "string",
         "id": 1
        },
        "order": {
         "type": "AcmeOrder",
         "id": 2
        },
        "orderedAtMs": {
         "rule": "repeated",
         "type": "int64",
         "id": 3
        },
        "backoff": {
         "type": "AcmeBackoff",
         "id": 4
        },
        "failedCheck": {
         "type": "FailedHostCheck",
         "id": 5
        },
        "renewal": {
         "type": "RenewalAdvice",
         "id": 6
        },
        "retryRequested": {
         "type": "bool",
         "id": 860,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AcmeOrder": {
       "oneofs": {
        "_url": {
         "oneof": [
          "url"
         ]
        }
       },
       "fields": {
        "keyPem": {
         "type": "string",
         "id": 1
        },
        "url": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AcmeBackoff": {
       "oneofs": {
        "_settingsDigest": {
         "oneof": [
          "settingsDigest"
         ]
        },
        "_usedDns": {
         "oneof": [
          "usedDns"
         ]
        }
       },
       "fields": {
        "failedAtMs": {
         "type": "int64",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        },
        "waitMs": {
         "type": "int64",
         "id": 3
        },
        "refusalCount": {
         "type": "uint32",
         "id": 4
        },
        "interruptionCount": {
         "type": "uint32",
         "id": 5
        },
        "settingsDigest": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "usedDns": {
         "type": "bool",
         "id": 1300,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "FailedHostCheck": {
       "fields": {
        "sinceMs": {
         "type": "int64",
         "id": 1
        },
        "problem": {
         "type": "string",
         "id": 2
        }
       }
      },
      "RenewalAdvice": {
       "oneofs": {
        "_renewAtMs": {
         "oneof": [
          "renewAtMs"
         ]
        }
       },
       "fields": {
        "askedAtMs": {
         "type": "int64",
         "id": 1
        },
        "waitMs": {
         "type": "int64",
         "id": 2
        },
        "renewAtMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ProxyKeys": {
       "oneofs": {
        "_acmeThumbprint": {
         "oneof": [
          "acmeThumbprint"
         ]
        },
        "_acmeKeyPem": {
         "oneof": [
          "acmeKeyPem"
         ]
        },
        "_internalCaPem": {
         "oneof": [
          "internalCaPem"
         ]
        },
        "_internalKeyPem": {
         "oneof": [
          "internalKeyPem"
         ]
        }
       },
       "fields": {
        "acmeThumbprint": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "acmeKeyPem": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "acmeAccount": {
         "type": "AcmeAccount",
         "id": 3
        },
        "internalCaPem": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "internalKeyPem": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AcmeAccount": {
       "fields": {
        "directory": {
         "type": "string",
         "id": 1
        },
        "url": {
         "type": "string",
         "id": 2
        },
        "email": {
         "type": "string",
         "id": 3
        }
       }
      },
      "Routes": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "Route",
         "id": 1
        }
       }
      },
      "RouteTls": {
       "values": {
        "ROUTE_TLS_UNSPECIFIED": 0,
        "ROUTE_TLS_ACME": 1,
        "ROUTE_TLS_INTERNAL": 2,
        "ROUTE_TLS_SECRET": 3,
        "ROUTE_TLS_OFF": 4
       }
      },
      "RouteProtocol": {
       "values": {
        "ROUTE_PROTOCOL_UNSPECIFIED": 0,
        "ROUTE_PROTOCOL_HTTP": 1,
        "ROUTE_PROTOCOL_H2C": 2
       }
      },
      "Route": {
       "oneofs": {
        "_port": {
         "oneof": [
          "port"
         ]
        },
        "_tls": {
         "oneof": [
          "tls"
         ]
        },
        "_protocol": {
         "oneof": [
          "protocol"
         ]
        },
        "_redirectTo": {
         "oneof": [
          "redirectTo"
         ]
        },
        "_stickyCookie": {
         "oneof": [
          "stickyCookie"
         ]
        },
        "_responseTimeoutMs": {
         "oneof": [
          "responseTimeoutMs"
         ]
        },
        "_idleTimeoutMs": {
         "oneof": [
          "idleTimeoutMs"
         ]
        },
        "_exact": {
         "oneof": [
          "exact"
         ]
        },
        "_hsts": {
         "oneof": [
          "hsts"
         ]
        },
        "_backendTls": {
         "oneof": [
          "backendTls"
         ]
        },
        "_checkPath": {
         "oneof": [
          "checkPath"
         ]
        }
       },
       "fields": {
        "host": {
         "type": "string",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "port": {
         "type": "uint32",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "tls": {
         "type": "RouteTls",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "certificate": {
         "type": "RouteSecret",
         "id": 5
        },
        "key": {
         "type": "RouteSecret",
         "id": 6
        },
        "protocol": {
         "type": "RouteProtocol",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "stripPrefix": {
         "type": "bool",
         "id": 8
        },
        "redirectTo": {
         "type": "string",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "allowedAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 10
        },
        "basicAuth": {
         "type": "RouteSecret",
         "id": 11
        },
        "stickyCookie": {
         "type": "string",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        },
        "responseTimeoutMs": {
         "type": "int64",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "idleTimeoutMs": {
         "type": "int64",
         "id": 14,
         "options": {
          "proto3_optional": true
         }
        },
        "exact": {
         "type": "bool",
         "id": 840,
         "options": {
          "proto3_optional": true
         }
        },
        "hsts": {
         "type": "bool",
         "id": 841,
         "options": {
          "proto3_optional": true
         }
        },
        "backendTls": {
         "type": "bool",
         "id": 871,
         "options": {
          "proto3_optional": true
         }
        },
        "checkPath": {
         "type": "string",
         "id": 15,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Maintenance": {
       "fields": {
        "page": {
         "type": "string",
         "id": 1
        },
        "allowedAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "RouteSecret": {
       "fields": {
        "source": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ProxySettings": {
       "oneofs": {
        "_acmeDirectory": {
         "oneof": [
          "acmeDirectory"
         ]
        },
        "_acmeCa": {
         "oneof": [
          "acmeCa"
         ]
        },
        "_drainTimeoutMs": {
         "oneof": [
          "drainTimeoutMs"
         ]
        }
       },
       "fields": {
        "enabled": {
         "type": "bool",
         "id": 1
        },
        "email": {
         "type": "string",
         "id": 2
        },
        "acmeDirectory": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "acmeCa": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "constraints": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "trustedProxies": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "accessLog": {
         "type": "bool",
         "id": 7
        },
        "drainTimeoutMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "dashboard": {
         "type": "Route",
         "id": 9
        },
        "proxyProtocolFrom": {
         "type": "AddressRanges",
         "id": 840
        },
        "dns": {
         "type": "DnsSettings",
         "id": 1300
        }
       }
      },
      "DnsSettings": {
       "fields": {
        "zones": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "provider": {
         "type": "string",
         "id": 2
        },
        "secret": {
         "type": "RouteSecret",
         "id": 3
        }
       }
      },
      "AddressRanges": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "Meta": {
       "fields": {
        "versionIndex": {
         "type": "uint64",
         "id": 1
        },
        "createdAtMs": {
         "type": "int64",
         "id": 2
        },
        "updatedAtMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "Annotations": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 2
        }
       }
      },
      "TaskState": {
       "values": {
        "TASK_STATE_UNSPECIFIED": 0,
        "TASK_STATE_NEW": 32,
        "TASK_STATE_PENDING": 64,
        "TASK_STATE_ASSIGNED": 192,
        "TASK_STATE_ACCEPTED": 256,
        "TASK_STATE_PREPARING": 320,
        "TASK_STATE_READY": 384,
        "TASK_STATE_STARTING": 448,
        "TASK_STATE_RUNNING": 512,
        "TASK_STATE_COMPLETE": 576,
        "TASK_STATE_SHUTDOWN": 640,
        "TASK_STATE_FAILED": 704,
        "TASK_STATE_REJECTED": 768,
        "TASK_STATE_REMOVE": 800,
        "TASK_STATE_ORPHANED": 832
       }
      },
      "ContainerStatus": {
       "oneofs": {
        "_exitCode": {
         "oneof": [
          "exitCode"
         ]
        },
        "_hasAnonymousVolumes": {
         "oneof": [
          "hasAnonymousVolumes"
         ]
        }
       },
       "fields": {
        "containerId": {
         "type": "string",
         "id": 1
        },
        "pid": {
         "type": "int32",
         "id": 2
        },
        "exitCode": {
         "type": "int32",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "hasAnonymousVolumes": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PlacementReason": {
       "fields": {
        "code": {
         "type": "string",
         "id": 1
        },
        "nodeCount": {
         "type": "uint32",
         "id": 2
        },
        "text": {
         "type": "string",
         "id": 3
        },
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "PlacementExplanation": {
       "fields": {
        "summary": {
         "type": "string",
         "id": 1
        },
        "nodeCount": {
         "type": "uint32",
         "id": 2
        },
        "reasons": {
         "rule": "repeated",
         "type": "PlacementReason",
         "id": 3
        }
       }
      },
      "TaskStatus": {
       "oneofs": {
        "_appliedAtMs": {
         "oneof": [
          "appliedAtMs"
         ]
        },
        "_runningSinceMs": {
         "oneof": [
          "runningSinceMs"
         ]
        },
        "_pulledBytes": {
         "oneof": [
          "pulledBytes"
         ]
        },
        "_warning": {
         "oneof": [
          "warning"
         ]
        },
        "_causedByNode": {
         "oneof": [
          "causedByNode"
         ]
        },
        "_servedUntilMs": {
         "oneof": [
          "servedUntilMs"
         ]
        }
       },
       "fields": {
        "state": {
         "type": "TaskState",
         "id": 1
        },
        "timestampMs": {
         "type": "int64",
         "id": 2
        },
        "appliedAtMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "message": {
         "type": "string",
         "id": 4
        },
        "error": {
         "type": "string",
         "id": 5
        },
        "container": {
         "type": "ContainerStatus",
         "id": 6
        },
        "hostPorts": {
         "type": "HostPorts",
         "id": 7
        },
        "runningSinceMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "explanation": {
         "type": "PlacementExplanation",
         "id": 9
        },
        "pulledBytes": {
         "type": "uint64",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "warning": {
         "type": "string",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "prepull": {
         "type": "PrepullStatus",
         "id": 12
        },
        "causedByNode": {
         "type": "bool",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "routePorts": {
         "type": "RoutePorts",
         "id": 14
        },
        "transfer": {
         "type": "ImageTransfer",
         "id": 890
        },
        "servedUntilMs": {
         "type": "int64",
         "id": 960,
         "options": {
          "proto3_optional": true
         }
        },
        "observations": {
         "type": "TaskObservations",
         "id": 1100
        },
        "firstStart": {
         "type": "FirstStart",
         "id": 1500
        },
        "memoryKills": {
         "type": "MemoryKills",
         "id": 1510
        }
       }
      },
      "MemoryKills": {
       "fields": {
        "count": {
         "type": "uint32",
         "id": 1
        },
        "timesMs": {
         "rule": "repeated",
         "type": "int64",
         "id": 2
        }
       }
      },
      "FirstStart": {
       "fields": {
        "volume": {
         "type": "string",
         "id": 1
        },
        "hasHealthCheck": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "TaskObservations": {
       "oneofs": {
        "_listens": {
         "oneof": [
          "listens"
         ]
        }
       },
       "fields": {
        "listens": {
         "type": "bool",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "dataPaths": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       },
       "reserved": [
        [
         3,
         3
        ],
        [
         4,
         4
        ]
       ]
      },
      "RoutePorts": {
       "oneofs": {
        "_changedAtMs": {
         "oneof": [
          "changedAtMs"
         ]
        },
        "_awaitsProxies": {
         "oneof": [
          "awaitsProxies"
         ]
        }
       },
       "fields": {
        "open": {
         "rule": "repeated",
         "type": "uint32",
         "id": 1
        },
        "closed": {
         "rule": "repeated",
         "type": "uint32",
         "id": 2
        },
        "listeners": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "lost": {
         "rule": "repeated",
         "type": "uint32",
         "id": 730
        },
        "changedAtMs": {
         "type": "int64",
         "id": 731,
         "options": {
          "proto3_optional": true
         }
        },
        "awaitsProxies": {
         "type": "bool",
         "id": 843,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ImageTransfer": {
       "fields": {
        "doneBytes": {
         "type": "uint64",
         "id": 1
        },
        "totalBytes": {
         "type": "uint64",
         "id": 2
        },
        "presentBytes": {
         "type": "uint64",
         "id": 3
        }
       }
      },
      "PrepullStatus": {
       "oneofs": {
        "_aheadBytes": {
         "oneof": [
          "aheadBytes"
         ]
        }
       },
       "fields": {
        "orderedAtMs": {
         "type": "int64",
         "id": 1
        },
        "done": {
         "type": "bool",
         "id": 2
        },
        "pulledBytes": {
         "type": "uint64",
         "id": 3
        },
        "error": {
         "type": "string",
         "id": 4
        },
        "aheadBytes": {
         "type": "uint64",
         "id": 440,
         "options": {
          "proto3_optional": true
         }
        },
        "transfer": {
         "type": "ImageTransfer",
         "id": 890
        }
       }
      },
      "HostPorts": {
       "fields": {
        "ports": {
         "rule": "repeated",
         "type": "PortConfig",
         "id": 1
        }
       }
      },
      "NodeRole": {
       "values": {
        "NODE_ROLE_UNSPECIFIED": 0,
        "NODE_ROLE_WORKER": 1,
        "NODE_ROLE_MANAGER": 2
       }
      },
      "NodeAvailability": {
       "values": {
        "NODE_AVAILABILITY_UNSPECIFIED": 0,
        "NODE_AVAILABILITY_ACTIVE": 1,
        "NODE_AVAILABILITY_PAUSE": 2,
        "NODE_AVAILABILITY_DRAIN": 3
       }
      },
      "NodeState": {
       "values": {
        "NODE_STATE_UNSPECIFIED": 0,
        "NODE_STATE_UNKNOWN": 1,
        "NODE_STATE_DOWN": 2,
        "NODE_STATE_READY": 3,
        "NODE_STATE_DISCONNECTED": 4
       }
      },
      "NodeStatus": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        },
        "_mayBeStalled": {
         "oneof": [
          "mayBeStalled"
         ]
        },
        "_evictionDelayMs": {
         "oneof": [
          "evictionDelayMs"
         ]
        },
        "_proxyBehind": {
         "oneof": [
          "proxyBehind"
         ]
        }
       },
       "fields": {
        "state": {
         "type": "NodeState",
         "id": 1
        },
        "message": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 4
        },
        "ipv6Address": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "mayBeStalled": {
         "type": "bool",
         "id": 760,
         "options": {
          "proto3_optional": true
         }
        },
        "evictionDelayMs": {
         "type": "int64",
         "id": 761,
         "options": {
          "proto3_optional": true
         }
        },
        "proxyBehind": {
         "type": "bool",
         "id": 844,
         "options": {
          "proto3_optional": true
         }
        },
        "refusal": {
         "type": "NodeRefusal",
         "id": 1500
        }
       }
      },
      "NodeRefusal": {
       "fields": {
        "reason": {
         "type": "string",
         "id": 1
        },
        "command": {
         "type": "string",
         "id": 2
        }
       }
      },
      "Platform": {
       "fields": {
        "os": {
         "type": "string",
         "id": 1
        },
        "architecture": {
         "type": "string",
         "id": 2
        }
       }
      },
      "GenericResource": {
       "fields": {
        "kind": {
         "type": "string",
         "id": 1
        },
        "count": {
         "type": "int64",
         "id": 2
        },
        "values": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "GenericResources": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "GenericResource",
         "id": 1
        }
       }
      },
      "Resources": {
       "fields": {
        "nanoCpus": {
         "type": "int64",
         "id": 1
        },
        "memoryBytes": {
         "type": "int64",
         "id": 2
        },
        "pids": {
         "type": "int64",
         "id": 3
        },
        "generic": {
         "type": "GenericResources",
         "id": 4
        }
       }
      },
      "ResourceRequirements": {
       "oneofs": {
        "_swapBytes": {
         "oneof": [
          "swapBytes"
         ]
        },
        "_swappiness": {
         "oneof": [
          "swappiness"
         ]
        }
       },
       "fields": {
        "limits": {
         "type": "Resources",
         "id": 1
        },
        "reservations": {
         "type": "Resources",
         "id": 2
        },
        "swapBytes": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "swappiness": {
         "type": "uint32",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "EngineDescription": {
       "oneofs": {
        "_problem": {
         "oneof": [
          "problem"
         ]
        }
       },
       "fields": {
        "version": {
         "type": "string",
         "id": 1
        },
        "apiVersion": {
         "type": "string",
         "id": 2
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 3
        },
        "problem": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "plugins": {
         "type": "EnginePlugins",
         "id": 6
        },
        "runtimes": {
         "type": "EngineRuntimes",
         "id": 7
        }
       }
      },
      "EngineRuntimes": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "ImageCollection": {
       "oneofs": {
        "_highPercent": {
         "oneof": [
          "highPercent"
         ]
        },
        "_lowPercent": {
         "oneof": [
          "lowPercent"
         ]
        },
        "_minimumAgeMs": {
         "oneof": [
          "minimumAgeMs"
         ]
        }
       },
       "fields": {
        "highPercent": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "lowPercent": {
         "type": "uint32",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "minimumAgeMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RegistryCredentials": {
       "fields": {
        "registryAuth": {
         "type": "string",
         "id": 1
        },
        "registry": {
         "type": "string",
         "id": 2
        }
       }
      },
      "EnginePlugins": {
       "fields": {
        "volume": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "network": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "log": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "LocalVolumes": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "VolumeTopology": {
       "fields": {
        "segments": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "VolumePlugin": {
       "oneofs": {
        "_volumesMax": {
         "oneof": [
          "volumesMax"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "pluginNodeId": {
         "type": "string",
         "id": 2
        },
        "topology": {
         "type": "VolumeTopology",
         "id": 3
        },
        "isController": {
         "type": "bool",
         "id": 4
        },
        "volumesMax": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "VolumePlugins": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "VolumePlugin",
         "id": 1
        }
       }
      },
      "TaskVolume": {
       "fields": {
        "target": {
         "type": "string",
         "id": 1
        },
        "volumeId": {
         "type": "string",
         "id": 2
        },
        "readOnly": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "TaskVolumes": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "TaskVolume",
         "id": 1
        }
       }
      },
      "NodeDescription": {
       "oneofs": {
        "_certificateExpiresAtMs": {
         "oneof": [
          "certificateExpiresAtMs"
         ]
        },
        "_underlayMtuBytes": {
         "oneof": [
          "underlayMtuBytes"
         ]
        },
        "_takesFiles": {
         "oneof": [
          "takesFiles"
         ]
        },
        "_resolvesImages": {
         "oneof": [
          "resolvesImages"
         ]
        },
        "_opensTunnels": {
         "oneof": [
          "opensTunnels"
         ]
        },
        "_rootDigest": {
         "oneof": [
          "rootDigest"
         ]
        },
        "_servesApiSockets": {
         "oneof": [
          "servesApiSockets"
         ]
        },
        "_prepullsImages": {
         "oneof": [
          "prepullsImages"
         ]
        },
        "_reservedRange": {
         "oneof": [
          "reservedRange"
         ]
        },
        "_plannedStop": {
         "oneof": [
          "plannedStop"
         ]
        },
        "_transfersLayers": {
         "oneof": [
          "transfersLayers"
         ]
        },
        "_mountsProjects": {
         "oneof": [
          "mountsProjects"
         ]
        },
        "_hasProjectFiles": {
         "oneof": [
          "hasProjectFiles"
         ]
        },
        "_skepVersion": {
         "oneof": [
          "skepVersion"
         ]
        },
        "_bootId": {
         "oneof": [
          "bootId"
         ]
        },
        "_rebootRequired": {
         "oneof": [
          "rebootRequired"
         ]
        },
        "_managerProblem": {
         "oneof": [
          "managerProblem"
         ]
        }
       },
       "fields": {
        "hostname": {
         "type": "string",
         "id": 1
        },
        "platform": {
         "type": "Platform",
         "id": 2,
         "options": {}
        },
        "resources": {
         "type": "Resources",
         "id": 3,
         "options": {}
        },
        "engine": {
         "type": "EngineDescription",
         "id": 4,
         "options": {}
        },
        "volumes": {
         "type": "LocalVolumes",
         "id": 6
        },
        "bindingVolumes": {
         "type": "LocalVolumes",
         "id": 240
        },
        "configuredVolumes": {
         "type": "LocalVolumes",
         "id": 241
        },
        "volumePlugins": {
         "type": "VolumePlugins",
         "id": 50
        },
        "publishFindings": {
         "type": "PublishFindings",
         "id": 16
        },
        "faults": {
         "type": "NodeFaults",
         "id": 70
        },
        "certificateExpiresAtMs": {
         "type": "int64",
         "id": 71,
         "options": {
          "proto3_optional": true
         }
        },
        "routes": {
         "rule": "repeated",
         "type": "NodeRoute",
         "id": 5
        },
        "encryption": {
         "type": "NodeEncryption",
         "id": 17
        },
        "underlayMtuBytes": {
         "type": "uint32",
         "id": 18,
         "options": {
          "proto3_optional": true
         }
        },
        "takesFiles": {
         "type": "bool",
         "id": 40,
         "options": {
          "proto3_optional": true
         }
        },
        "resolvesImages": {
         "type": "bool",
         "id": 60,
         "options": {
          "proto3_optional": true
         }
        },
        "opensTunnels": {
         "type": "bool",
         "id": 61,
         "options": {
          "proto3_optional": true
         }
        },
        "rootDigest": {
         "type": "string",
         "id": 200,
         "options": {
          "proto3_optional": true
         }
        },
        "servesApiSockets": {
         "type": "bool",
         "id": 220,
         "options": {
          "proto3_optional": true
         }
        },
        "prepullsImages": {
         "type": "bool",
         "id": 230,
         "options": {
          "proto3_optional": true
         }
        },
        "reservedRange": {
         "type": "string",
         "id": 420,
         "options": {
          "proto3_optional": true
         }
        },
        "plannedStop": {
         "type": "PlannedStop",
         "id": 250,
         "options": {
          "proto3_optional": true
         }
        },
        "proxy": {
         "type": "ProxyDescription",
         "id": 560
        },
        "silentPaths": {
         "type": "SilentPaths",
         "id": 770
        },
        "transfersLayers": {
         "type": "bool",
         "id": 880,
         "options": {
          "proto3_optional": true
         }
        },
        "mountsProjects": {
         "type": "bool",
         "id": 1100,
         "options": {
          "proto3_optional": true
         }
        },
        "hasProjectFiles": {
         "type": "bool",
         "id": 1101,
         "options": {
          "proto3_optional": true
         }
        },
        "writtenVolumes": {
         "type": "LocalVolumes",
         "id": 1110
        },
        "skepVersion": {
         "type": "string",
         "id": 920,
         "options": {
          "proto3_optional": true
         }
        },
        "bootId": {
         "type": "string",
         "id": 921,
         "options": {
          "proto3_optional": true
         }
        },
        "rebootRequired": {
         "type": "bool",
         "id": 922,
         "options": {
          "proto3_optional": true
         }
        },
        "encryptionProgress": {
         "type": "EncryptionProgress",
         "id": 900
        },
        "managerProblem": {
         "type": "string",
         "id": 1501,
         "options": {
          "proto3_optional": true
         }
        },
        "knownManagers": {
         "type": "KnownManagers",
         "id": 1502
        }
       }
      },
      "KnownManagers": {
       "fields": {
        "addresses": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "EncryptionProgress": {
       "oneofs": {
        "_stage": {
         "oneof": [
          "stage"
         ]
        }
       },
       "fields": {
        "stage": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "unreachedNodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "problem": {
         "type": "string",
         "id": 3
        }
       }
      },
      "SilentPaths": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "SilentPath",
         "id": 1
        }
       }
      },
      "SilentPath": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "udpPorts": {
         "rule": "repeated",
         "type": "uint32",
         "id": 2
        },
        "sends": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "ProxyDescription": {
       "oneofs": {
        "_serving": {
         "oneof": [
          "serving"
         ]
        },
        "_probesPorts": {
         "oneof": [
          "probesPorts"
         ]
        },
        "_extendedOptions": {
         "oneof": [
          "extendedOptions"
         ]
        },
        "_maintenancePages": {
         "oneof": [
          "maintenancePages"
         ]
        },
        "_probesRoutes": {
         "oneof": [
          "probesRoutes"
         ]
        }
       },
       "fields": {
        "problem": {
         "type": "string",
         "id": 1
        },
        "serving": {
         "type": "bool",
         "id": 560,
         "options": {
          "proto3_optional": true
         }
        },
        "probesPorts": {
         "type": "bool",
         "id": 730,
         "options": {
          "proto3_optional": true
         }
        },
        "extendedOptions": {
         "type": "bool",
         "id": 842,
         "options": {
          "proto3_optional": true
         }
        },
        "maintenancePages": {
         "type": "bool",
         "id": 1320,
         "options": {
          "proto3_optional": true
         }
        },
        "probesRoutes": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PlannedStop": {
       "values": {
        "PLANNED_STOP_UNSPECIFIED": 0,
        "PLANNED_STOP_WORKER": 1,
        "PLANNED_STOP_MACHINE": 2
       }
      },
      "NodeFaults": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "NodeFault",
         "id": 1
        }
       }
      },
      "NodeFault": {
       "fields": {
        "kind": {
         "type": "string",
         "id": 1
        },
        "message": {
         "type": "string",
         "id": 2
        },
        "blocksTasks": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "NodeEncryption": {
       "fields": {
        "keys": {
         "rule": "repeated",
         "type": "TunnelKey",
         "id": 1
        },
        "problem": {
         "type": "string",
         "id": 2
        }
       }
      },
      "TunnelKey": {
       "fields": {
        "slot": {
         "type": "uint32",
         "id": 1
        },
        "publicKey": {
         "type": "string",
         "id": 2
        },
        "listenPort": {
         "type": "uint32",
         "id": 3
        }
       }
      },
      "NodeRoute": {
       "fields": {
        "destination": {
         "type": "string",
         "id": 1
        },
        "device": {
         "type": "string",
         "id": 2
        }
       }
      },
      "PublishFindings": {
       "fields": {
        "findings": {
         "rule": "repeated",
         "type": "PublishFinding",
         "id": 1
        }
       }
      },
      "PublishFinding": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "protocol": {
         "type": "PortProtocol",
         "id": 2
        },
        "publishedPort": {
         "type": "uint32",
         "id": 3
        },
        "code": {
         "type": "string",
         "id": 4
        },
        "message": {
         "type": "string",
         "id": 5
        }
       }
      },
      "Reachability": {
       "values": {
        "REACHABILITY_UNSPECIFIED": 0,
        "REACHABILITY_UNKNOWN": 1,
        "REACHABILITY_UNREACHABLE": 2,
        "REACHABILITY_REACHABLE": 3
       }
      },
      "ManagerStatus": {
       "oneofs": {
        "_reachability": {
         "oneof": [
          "reachability"
         ]
        }
       },
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        },
        "leader": {
         "type": "bool",
         "id": 3
        },
        "reachability": {
         "type": "Reachability",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RestartCondition": {
       "values": {
        "RESTART_CONDITION_UNSPECIFIED": 0,
        "RESTART_CONDITION_NONE": 1,
        "RESTART_CONDITION_ON_FAILURE": 2,
        "RESTART_CONDITION_ANY": 3
       }
      },
      "RestartPolicy": {
       "oneofs": {
        "_condition": {
         "oneof": [
          "condition"
         ]
        },
        "_delayMs": {
         "oneof": [
          "delayMs"
         ]
        }
       },
       "fields": {
        "condition": {
         "type": "RestartCondition",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "delayMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "maxAttempts": {
         "type": "uint32",
         "id": 3
        },
        "windowMs": {
         "type": "int64",
         "id": 4
        }
       }
      },
      "FailureAction": {
       "values": {
        "FAILURE_ACTION_UNSPECIFIED": 0,
        "FAILURE_ACTION_PAUSE": 1,
        "FAILURE_ACTION_CONTINUE": 2,
        "FAILURE_ACTION_ROLLBACK": 3
       }
      },
      "UpdateOrder": {
       "values": {
        "UPDATE_ORDER_UNSPECIFIED": 0,
        "UPDATE_ORDER_STOP_FIRST": 1,
        "UPDATE_ORDER_START_FIRST": 2
       }
      },
      "UpdateConfig": {
       "oneofs": {
        "_parallelism": {
         "oneof": [
          "parallelism"
         ]
        },
        "_failureAction": {
         "oneof": [
          "failureAction"
         ]
        },
        "_monitorMs": {
         "oneof": [
          "monitorMs"
         ]
        },
        "_order": {
         "oneof": [
          "order"
         ]
        },
        "_progressDeadlineMs": {
         "oneof": [
          "progressDeadlineMs"
         ]
        },
        "_canary": {
         "oneof": [
          "canary"
         ]
        },
        "_maxErrorRatio": {
         "oneof": [
          "maxErrorRatio"
         ]
        }
       },
       "fields": {
        "parallelism": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "delayMs": {
         "type": "int64",
         "id": 2
        },
        "failureAction": {
         "type": "FailureAction",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "monitorMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "maxFailureRatio": {
         "type": "double",
         "id": 5
        },
        "order": {
         "type": "UpdateOrder",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "progressDeadlineMs": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "canary": {
         "type": "uint32",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "maxErrorRatio": {
         "type": "double",
         "id": 1420,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UpdateState": {
       "values": {
        "UPDATE_STATE_UNSPECIFIED": 0,
        "UPDATE_STATE_UPDATING": 1,
        "UPDATE_STATE_PAUSED": 2,
        "UPDATE_STATE_COMPLETED": 3,
        "UPDATE_STATE_ROLLBACK_STARTED": 4,
        "UPDATE_STATE_ROLLBACK_PAUSED": 5,
        "UPDATE_STATE_ROLLBACK_COMPLETED": 6,
        "UPDATE_STATE_CANARY": 7
       }
      },
      "UpdateStatus": {
       "oneofs": {
        "_completedAtMs": {
         "oneof": [
          "completedAtMs"
         ]
        },
        "_resumedAtMs": {
         "oneof": [
          "resumedAtMs"
         ]
        },
        "_promoted": {
         "oneof": [
          "promoted"
         ]
        },
        "_prepulling": {
         "oneof": [
          "prepulling"
         ]
        },
        "_prepulledAtMs": {
         "oneof": [
          "prepulledAtMs"
         ]
        },
        "_failureReason": {
         "oneof": [
          "failureReason"
         ]
        },
        "_holdReason": {
         "oneof": [
          "holdReason"
         ]
        }
       },
       "fields": {
        "state": {
         "type": "UpdateState",
         "id": 1
        },
        "startedAtMs": {
         "type": "int64",
         "id": 2
        },
        "completedAtMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "message": {
         "type": "string",
         "id": 4
        },
        "resumedAtMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "promoted": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "prepulling": {
         "type": "bool",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "prepulledAtMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "failureReason": {
         "type": "string",
         "id": 740,
         "options": {
          "proto3_optional": true
         }
        },
        "holdReason": {
         "type": "string",
         "id": 741,
         "options": {
          "proto3_optional": true
         }
        },
        "failedPaths": {
         "type": "FailedPaths",
         "id": 1420
        }
       }
      },
      "FailedPaths": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "PlacementPreference": {
       "fields": {
        "spreadDescriptor": {
         "type": "string",
         "id": 1
        }
       }
      },
      "Affinity": {
       "fields": {
        "weight": {
         "type": "int32",
         "id": 1
        },
        "node": {
         "type": "string",
         "id": 2
        },
        "service": {
         "type": "string",
         "id": 3
        },
        "domain": {
         "type": "string",
         "id": 4
        }
       }
      },
      "PlacementStrategy": {
       "values": {
        "PLACEMENT_STRATEGY_UNSPECIFIED": 0,
        "PLACEMENT_STRATEGY_SPREAD": 1,
        "PLACEMENT_STRATEGY_BINPACK": 2
       }
      },
      "Placement": {
       "oneofs": {
        "_strategy": {
         "oneof": [
          "strategy"
         ]
        },
        "_priority": {
         "oneof": [
          "priority"
         ]
        }
       },
       "fields": {
        "constraints": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "preferences": {
         "rule": "repeated",
         "type": "PlacementPreference",
         "id": 2
        },
        "maxReplicasPerNode": {
         "type": "uint32",
         "id": 3
        },
        "platforms": {
         "rule": "repeated",
         "type": "Platform",
         "id": 4
        },
        "affinities": {
         "rule": "repeated",
         "type": "Affinity",
         "id": 5
        },
        "strategy": {
         "type": "PlacementStrategy",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "priority": {
         "type": "int32",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PortProtocol": {
       "values": {
        "PORT_PROTOCOL_UNSPECIFIED": 0,
        "PORT_PROTOCOL_TCP": 1,
        "PORT_PROTOCOL_UDP": 2,
        "PORT_PROTOCOL_SCTP": 3
       }
      },
      "PublishMode": {
       "values": {
        "PUBLISH_MODE_UNSPECIFIED": 0,
        "PUBLISH_MODE_INGRESS": 1,
        "PUBLISH_MODE_HOST": 2
       }
      },
      "PortConfig": {
       "oneofs": {
        "_protocol": {
         "oneof": [
          "protocol"
         ]
        },
        "_publishMode": {
         "oneof": [
          "publishMode"
         ]
        },
        "_hostAddress": {
         "oneof": [
          "hostAddress"
         ]
        },
        "_hostInterface": {
         "oneof": [
          "hostInterface"
         ]
        },
        "_proxyProtocol": {
         "oneof": [
          "proxyProtocol"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "protocol": {
         "type": "PortProtocol",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "targetPort": {
         "type": "uint32",
         "id": 3
        },
        "publishedPort": {
         "type": "uint32",
         "id": 4
        },
        "publishMode": {
         "type": "PublishMode",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "hostAddress": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "hostInterface": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "proxyProtocol": {
         "type": "ProxyProtocol",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ProxyProtocol": {
       "values": {
        "PROXY_PROTOCOL_UNSPECIFIED": 0,
        "PROXY_PROTOCOL_V1": 1,
        "PROXY_PROTOCOL_V2": 2
       }
      },
      "SessionAffinity": {
       "values": {
        "SESSION_AFFINITY_UNSPECIFIED": 0,
        "SESSION_AFFINITY_NONE": 1,
        "SESSION_AFFINITY_CLIENT_ADDRESS": 2
       }
      },
      "EndpointMode": {
       "values": {
        "ENDPOINT_MODE_UNSPECIFIED": 0,
        "ENDPOINT_MODE_VIP": 1,
        "ENDPOINT_MODE_DNSRR": 2
       }
      },
      "EndpointSpec": {
       "oneofs": {
        "_mode": {
         "oneof": [
          "mode"
         ]
        },
        "_sessionAffinity": {
         "oneof": [
          "sessionAffinity"
         ]
        },
        "_weightLabel": {
         "oneof": [
          "weightLabel"
         ]
        },
        "_canaryPercent": {
         "oneof": [
          "canaryPercent"
         ]
        }
       },
       "fields": {
        "mode": {
         "type": "EndpointMode",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "ports": {
         "rule": "repeated",
         "type": "PortConfig",
         "id": 2
        },
        "sessionAffinity": {
         "type": "SessionAffinity",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "weightLabel": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "canaryPercent": {
         "type": "uint32",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "VirtualIp": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        }
       },
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        },
        "ipv6Address": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Endpoint": {
       "fields": {
        "ports": {
         "rule": "repeated",
         "type": "PortConfig",
         "id": 1
        },
        "virtualIps": {
         "rule": "repeated",
         "type": "VirtualIp",
         "id": 2
        }
       }
      },
      "Ipv6Subnet": {
       "fields": {
        "subnet": {
         "type": "string",
         "id": 1
        },
        "gateway": {
         "type": "string",
         "id": 2
        }
       }
      },
      "NetworkAttachmentConfig": {
       "fields": {
        "target": {
         "type": "string",
         "id": 1
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "AddressBlock": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "subnet": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ContainerAttachment": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        }
       },
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "containerId": {
         "type": "string",
         "id": 2
        },
        "name": {
         "type": "string",
         "id": 3
        },
        "address": {
         "type": "string",
         "id": 4
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "ipv6Address": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "FindingSeverity": {
       "values": {
        "FINDING_SEVERITY_UNSPECIFIED": 0,
        "FINDING_SEVERITY_ERROR": 1,
        "FINDING_SEVERITY_WARNING": 2
       }
      },
      "NetworkFinding": {
       "oneofs": {
        "_managerAddress": {
         "oneof": [
          "managerAddress"
         ]
        }
       },
       "fields": {
        "code": {
         "type": "string",
         "id": 1
        },
        "severity": {
         "type": "FindingSeverity",
         "id": 2
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "peerNodeId": {
         "type": "string",
         "id": 4
        },
        "message": {
         "type": "string",
         "id": 5
        },
        "remedy": {
         "type": "string",
         "id": 6
        },
        "managerAddress": {
         "type": "string",
         "id": 1530,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SystemSummary": {
       "fields": {
        "engineVersion": {
         "type": "string",
         "id": 1
        },
        "nftVersion": {
         "type": "string",
         "id": 2
        },
        "kernelRelease": {
         "type": "string",
         "id": 3
        },
        "diskUsedPercent": {
         "type": "uint32",
         "id": 4
        },
        "certificateExpiresAtMs": {
         "type": "int64",
         "id": 5
        }
       }
      },
      "NetworkAttachment": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        }
       },
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "ipv6Address": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "MountType": {
       "values": {
        "MOUNT_TYPE_UNSPECIFIED": 0,
        "MOUNT_TYPE_BIND": 1,
        "MOUNT_TYPE_VOLUME": 2,
        "MOUNT_TYPE_TMPFS": 3,
        "MOUNT_TYPE_CLUSTER": 50
       }
      },
      "Mount": {
       "oneofs": {
        "_tmpfsMode": {
         "oneof": [
          "tmpfsMode"
         ]
        },
        "_propagation": {
         "oneof": [
          "propagation"
         ]
        },
        "_nonRecursive": {
         "oneof": [
          "nonRecursive"
         ]
        },
        "_createSource": {
         "oneof": [
          "createSource"
         ]
        },
        "_existingVolume": {
         "oneof": [
          "existingVolume"
         ]
        },
        "_tmpfsOptions": {
         "oneof": [
          "tmpfsOptions"
         ]
        }
       },
       "fields": {
        "type": {
         "type": "MountType",
         "id": 1
        },
        "source": {
         "type": "string",
         "id": 2
        },
        "target": {
         "type": "string",
         "id": 3
        },
        "readOnly": {
         "type": "bool",
         "id": 4
        },
        "tmpfsSizeBytes": {
         "type": "int64",
         "id": 5
        },
        "tmpfsMode": {
         "type": "uint32",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "propagation": {
         "type": "MountPropagation",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "nonRecursive": {
         "type": "bool",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "createSource": {
         "type": "bool",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "volume": {
         "type": "VolumeOptions",
         "id": 10
        },
        "existingVolume": {
         "type": "bool",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "tmpfsOptions": {
         "type": "string",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        },
        "project": {
         "type": "ProjectMount",
         "id": 13
        }
       }
      },
      "ProjectMount": {
       "oneofs": {
        "_pinsOnWrite": {
         "oneof": [
          "pinsOnWrite"
         ]
        }
       },
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "filesId": {
         "type": "string",
         "id": 3
        },
        "isFile": {
         "type": "bool",
         "id": 4
        },
        "overwriteId": {
         "type": "string",
         "id": 5
        },
        "pin": {
         "type": "HostPin",
         "id": 6
        },
        "foundOn": {
         "rule": "repeated",
         "type": "string",
         "id": 7
        },
        "pinsOnWrite": {
         "type": "bool",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "HostPin": {
       "fields": {
        "volume": {
         "type": "string",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "isExplicit": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "MountPropagation": {
       "values": {
        "MOUNT_PROPAGATION_UNSPECIFIED": 0,
        "MOUNT_PROPAGATION_RPRIVATE": 1,
        "MOUNT_PROPAGATION_PRIVATE": 2,
        "MOUNT_PROPAGATION_RSHARED": 3,
        "MOUNT_PROPAGATION_SHARED": 4,
        "MOUNT_PROPAGATION_RSLAVE": 5,
        "MOUNT_PROPAGATION_SLAVE": 6
       }
      },
      "VolumeOptions": {
       "fields": {
        "noCopy": {
         "type": "bool",
         "id": 1
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 2
        },
        "driver": {
         "type": "string",
         "id": 3
        },
        "driverOptions": {
         "keyType": "string",
         "type": "string",
         "id": 4
        },
        "subpath": {
         "type": "string",
         "id": 5
        }
       }
      },
      "DeviceMapping": {
       "fields": {
        "source": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "string",
         "id": 2
        },
        "permissions": {
         "type": "string",
         "id": 3
        }
       }
      },
      "DeviceRequest": {
       "fields": {
        "driver": {
         "type": "string",
         "id": 1
        },
        "count": {
         "type": "int32",
         "id": 2
        },
        "deviceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "capabilities": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "options": {
         "keyType": "string",
         "type": "string",
         "id": 5
        }
       }
      },
      "FileReference": {
       "oneofs": {
        "_mode": {
         "oneof": [
          "mode"
         ]
        }
       },
       "fields": {
        "source": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "target": {
         "type": "string",
         "id": 3
        },
        "uid": {
         "type": "uint32",
         "id": 4
        },
        "gid": {
         "type": "uint32",
         "id": 5
        },
        "mode": {
         "type": "uint32",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ContainerFiles": {
       "fields": {
        "secrets": {
         "rule": "repeated",
         "type": "FileReference",
         "id": 1
        },
        "configs": {
         "rule": "repeated",
         "type": "FileReference",
         "id": 2
        }
       }
      },
      "DeviceConfig": {
       "fields": {
        "mappings": {
         "rule": "repeated",
         "type": "DeviceMapping",
         "id": 1
        },
        "requests": {
         "rule": "repeated",
         "type": "DeviceRequest",
         "id": 2
        },
        "cgroupRules": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "ConfinementMode": {
       "values": {
        "CONFINEMENT_MODE_UNSPECIFIED": 0,
        "CONFINEMENT_MODE_DEFAULT": 1,
        "CONFINEMENT_MODE_UNCONFINED": 2,
        "CONFINEMENT_MODE_CUSTOM": 3
       }
      },
      "Confinement": {
       "fields": {
        "mode": {
         "type": "ConfinementMode",
         "id": 1
        },
        "profile": {
         "type": "string",
         "id": 2
        }
       }
      },
      "SecurityConfig": {
       "fields": {
        "noNewPrivileges": {
         "type": "bool",
         "id": 1
        },
        "seccomp": {
         "type": "Confinement",
         "id": 2
        },
        "appArmor": {
         "type": "Confinement",
         "id": 3
        },
        "labelOptions": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "LogDriver": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "options": {
         "keyType": "string",
         "type": "string",
         "id": 2
        }
       }
      },
      "HealthConfig": {
       "fields": {
        "test": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "intervalMs": {
         "type": "int64",
         "id": 2
        },
        "timeoutMs": {
         "type": "int64",
         "id": 3
        },
        "startPeriodMs": {
         "type": "int64",
         "id": 4
        },
        "retries": {
         "type": "uint32",
         "id": 5
        },
        "startIntervalMs": {
         "type": "int64",
         "id": 6
        }
       }
      },
      "DnsConfig": {
       "fields": {
        "nameservers": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "search": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "options": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "Ulimit": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "soft": {
         "type": "int64",
         "id": 2
        },
        "hard": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "ContainerSpec": {
       "oneofs": {
        "_init": {
         "oneof": [
          "init"
         ]
        },
        "_stopGracePeriodMs": {
         "oneof": [
          "stopGracePeriodMs"
         ]
        },
        "_shmSizeBytes": {
         "oneof": [
          "shmSizeBytes"
         ]
        },
        "_privileged": {
         "oneof": [
          "privileged"
         ]
        },
        "_awaitAttach": {
         "oneof": [
          "awaitAttach"
         ]
        },
        "_imageId": {
         "oneof": [
          "imageId"
         ]
        }
       },
       "fields": {
        "image": {
         "type": "string",
         "id": 1
        },
        "command": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "args": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "env": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 5
        },
        "hostname": {
         "type": "string",
         "id": 6
        },
        "dir": {
         "type": "string",
         "id": 7
        },
        "user": {
         "type": "string",
         "id": 8
        },
        "groups": {
         "rule": "repeated",
         "type": "string",
         "id": 9
        },
        "tty": {
         "type": "bool",
         "id": 10
        },
        "openStdin": {
         "type": "bool",
         "id": 11
        },
        "readOnly": {
         "type": "bool",
         "id": 12
        },
        "init": {
         "type": "bool",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "stopSignal": {
         "type": "string",
         "id": 14
        },
        "stopGracePeriodMs": {
         "type": "int64",
         "id": 15,
         "options": {
          "proto3_optional": true
         }
        },
        "health": {
         "type": "HealthConfig",
         "id": 16
        },
        "mounts": {
         "rule": "repeated",
         "type": "Mount",
         "id": 17
        },
        "hosts": {
         "rule": "repeated",
         "type": "string",
         "id": 18
        },
        "dns": {
         "type": "DnsConfig",
         "id": 19
        },
        "capabilityAdd": {
         "rule": "repeated",
         "type": "string",
         "id": 20
        },
        "capabilityDrop": {
         "rule": "repeated",
         "type": "string",
         "id": 21
        },
        "sysctls": {
         "keyType": "string",
         "type": "string",
         "id": 22
        },
        "ulimits": {
         "rule": "repeated",
         "type": "Ulimit",
         "id": 23
        },
        "oomScoreAdj": {
         "type": "int32",
         "id": 24
        },
        "shmSizeBytes": {
         "type": "int64",
         "id": 25,
         "options": {
          "proto3_optional": true
         }
        },
        "privileged": {
         "type": "bool",
         "id": 26,
         "options": {
          "proto3_optional": true
         }
        },
        "devices": {
         "type": "DeviceConfig",
         "id": 27
        },
        "security": {
         "type": "SecurityConfig",
         "id": 28
        },
        "awaitAttach": {
         "type": "bool",
         "id": 29,
         "options": {
          "proto3_optional": true
         }
        },
        "files": {
         "type": "ContainerFiles",
         "id": 40
        },
        "imageId": {
         "type": "string",
         "id": 520,
         "options": {
          "proto3_optional": true
         }
        },
        "isolation": {
         "type": "Isolation",
         "id": 521
        }
       }
      },
      "Isolation": {
       "fields": {
        "hostPid": {
         "type": "bool",
         "id": 1
        },
        "hostIpc": {
         "type": "bool",
         "id": 2
        },
        "runtime": {
         "type": "string",
         "id": 3
        }
       }
      },
      "TaskSpec": {
       "oneofs": {
        "_fenceAfterMs": {
         "oneof": [
          "fenceAfterMs"
         ]
        }
       },
       "fields": {
        "container": {
         "type": "ContainerSpec",
         "id": 1,
         "options": {}
        },
        "resources": {
         "type": "ResourceRequirements",
         "id": 2
        },
        "restart": {
         "type": "RestartPolicy",
         "id": 3
        },
        "placement": {
         "type": "Placement",
         "id": 4
        },
        "networks": {
         "rule": "repeated",
         "type": "NetworkAttachmentConfig",
         "id": 5
        },
        "forceUpdate": {
         "type": "uint64",
         "id": 6
        },
        "logDriver": {
         "type": "LogDriver",
         "id": 7
        },
        "fenceAfterMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ReplicatedMode": {
       "oneofs": {
        "_replicas": {
         "oneof": [
          "replicas"
         ]
        }
       },
       "fields": {
        "replicas": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GlobalMode": {
       "fields": {}
      },
      "ReplicatedJobMode": {
       "oneofs": {
        "_totalCompletions": {
         "oneof": [
          "totalCompletions"
         ]
        },
        "_maxConcurrent": {
         "oneof": [
          "maxConcurrent"
         ]
        }
       },
       "fields": {
        "totalCompletions": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "maxConcurrent": {
         "type": "uint32",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GlobalJobMode": {
       "fields": {}
      },
      "ServiceMode": {
       "oneofs": {
        "kind": {
         "oneof": [
          "replicated",
          "global",
          "replicatedJob",
          "globalJob"
         ]
        }
       },
       "fields": {
        "replicated": {
         "type": "ReplicatedMode",
         "id": 1
        },
        "global": {
         "type": "GlobalMode",
         "id": 2
        },
        "replicatedJob": {
         "type": "ReplicatedJobMode",
         "id": 3
        },
        "globalJob": {
         "type": "GlobalJobMode",
         "id": 4
        }
       }
      },
      "JobConcurrency": {
       "values": {
        "JOB_CONCURRENCY_UNSPECIFIED": 0,
        "JOB_CONCURRENCY_ALLOW": 1,
        "JOB_CONCURRENCY_FORBID": 2,
        "JOB_CONCURRENCY_REPLACE": 3
       }
      },
      "JobHistory": {
       "fields": {
        "succeeded": {
         "type": "uint32",
         "id": 1
        },
        "failed": {
         "type": "uint32",
         "id": 2
        }
       }
      },
      "JobSchedule": {
       "oneofs": {
        "_concurrency": {
         "oneof": [
          "concurrency"
         ]
        },
        "_missedRunWindowMs": {
         "oneof": [
          "missedRunWindowMs"
         ]
        }
       },
       "fields": {
        "cron": {
         "type": "string",
         "id": 1
        },
        "timeZone": {
         "type": "string",
         "id": 2
        },
        "concurrency": {
         "type": "JobConcurrency",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "missedRunWindowMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "history": {
         "type": "JobHistory",
         "id": 5
        },
        "suspend": {
         "type": "bool",
         "id": 6
        }
       }
      },
      "DependencyCondition": {
       "values": {
        "DEPENDENCY_CONDITION_UNSPECIFIED": 0,
        "DEPENDENCY_CONDITION_STARTED": 1,
        "DEPENDENCY_CONDITION_HEALTHY": 2,
        "DEPENDENCY_CONDITION_COMPLETED": 3
       }
      },
      "Dependency": {
       "oneofs": {
        "_condition": {
         "oneof": [
          "condition"
         ]
        },
        "_restart": {
         "oneof": [
          "restart"
         ]
        }
       },
       "fields": {
        "service": {
         "type": "string",
         "id": 1
        },
        "condition": {
         "type": "DependencyCondition",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "restart": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Dependencies": {
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "Dependency",
         "id": 1
        }
       }
      },
      "NodeDownAction": {
       "values": {
        "NODE_DOWN_ACTION_UNSPECIFIED": 0,
        "NODE_DOWN_ACTION_REPLACE": 1,
        "NODE_DOWN_ACTION_KEEP": 2
       }
      },
      "NodeDownPolicy": {
       "oneofs": {
        "_delayMs": {
         "oneof": [
          "delayMs"
         ]
        }
       },
       "fields": {
        "action": {
         "type": "NodeDownAction",
         "id": 1
        },
        "delayMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RebalanceMode": {
       "values": {
        "REBALANCE_MODE_UNSPECIFIED": 0,
        "REBALANCE_MODE_OFF": 1,
        "REBALANCE_MODE_ON_JOIN": 2,
        "REBALANCE_MODE_CONTINUOUS": 3
       }
      },
      "RebalanceConfig": {
       "oneofs": {
        "_maxMoves": {
         "oneof": [
          "maxMoves"
         ]
        },
        "_stabilityWindowMs": {
         "oneof": [
          "stabilityWindowMs"
         ]
        }
       },
       "fields": {
        "mode": {
         "type": "RebalanceMode",
         "id": 1
        },
        "maxMoves": {
         "type": "uint32",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "stabilityWindowMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "DisruptionPolicy": {
       "oneofs": {
        "_maxUnavailable": {
         "oneof": [
          "maxUnavailable"
         ]
        }
       },
       "fields": {
        "maxUnavailable": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AutoscaleQuery": {
       "fields": {
        "query": {
         "type": "string",
         "id": 1
        },
        "targetPerReplica": {
         "type": "double",
         "id": 2
        }
       }
      },
      "AutoscaleConfig": {
       "oneofs": {
        "_minReplicas": {
         "oneof": [
          "minReplicas"
         ]
        },
        "_cpuPercent": {
         "oneof": [
          "cpuPercent"
         ]
        },
        "_memoryPercent": {
         "oneof": [
          "memoryPercent"
         ]
        },
        "_scaleUpCooldownMs": {
         "oneof": [
          "scaleUpCooldownMs"
         ]
        },
        "_scaleDownCooldownMs": {
         "oneof": [
          "scaleDownCooldownMs"
         ]
        },
        "_tolerancePercent": {
         "oneof": [
          "tolerancePercent"
         ]
        },
        "_periodMs": {
         "oneof": [
          "periodMs"
         ]
        }
       },
       "fields": {
        "minReplicas": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "maxReplicas": {
         "type": "uint32",
         "id": 2
        },
        "cpuPercent": {
         "type": "uint32",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "memoryPercent": {
         "type": "uint32",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "query": {
         "type": "AutoscaleQuery",
         "id": 5
        },
        "scaleUpCooldownMs": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "scaleDownCooldownMs": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "tolerancePercent": {
         "type": "uint32",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "periodMs": {
         "type": "int64",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ServiceSpec": {
       "oneofs": {
        "_rebalance": {
         "oneof": [
          "rebalance"
         ]
        },
        "_removeAfterMs": {
         "oneof": [
          "removeAfterMs"
         ]
        },
        "_oneOffOf": {
         "oneof": [
          "oneOffOf"
         ]
        },
        "_runOnce": {
         "oneof": [
          "runOnce"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "task": {
         "type": "TaskSpec",
         "id": 2,
         "options": {}
        },
        "mode": {
         "type": "ServiceMode",
         "id": 3,
         "options": {}
        },
        "update": {
         "type": "UpdateConfig",
         "id": 4
        },
        "rollback": {
         "type": "UpdateConfig",
         "id": 5
        },
        "endpoint": {
         "type": "EndpointSpec",
         "id": 6
        },
        "schedule": {
         "type": "JobSchedule",
         "id": 7
        },
        "dependsOn": {
         "type": "Dependencies",
         "id": 8
        },
        "disruption": {
         "type": "DisruptionPolicy",
         "id": 9
        },
        "onNodeDown": {
         "type": "NodeDownPolicy",
         "id": 10
        },
        "rebalance": {
         "type": "RebalanceMode",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "autoscale": {
         "type": "AutoscaleConfig",
         "id": 12
        },
        "removeAfterMs": {
         "type": "int64",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "backups": {
         "type": "VolumeBackupPolicies",
         "id": 14
        },
        "routes": {
         "type": "Routes",
         "id": 15
        },
        "oneOffOf": {
         "type": "string",
         "id": 16,
         "options": {
          "proto3_optional": true
         }
        },
        "runOnce": {
         "type": "bool",
         "id": 17,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeSpec": {
       "oneofs": {
        "_drainDeadlineMs": {
         "oneof": [
          "drainDeadlineMs"
         ]
        }
       },
       "fields": {
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 1
        },
        "role": {
         "type": "NodeRole",
         "id": 2
        },
        "availability": {
         "type": "NodeAvailability",
         "id": 3
        },
        "imageCollection": {
         "type": "ImageCollection",
         "id": 4
        },
        "drainDeadlineMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Ipv6Config": {
       "oneofs": {
        "_subnet": {
         "oneof": [
          "subnet"
         ]
        }
       },
       "fields": {
        "subnet": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NetworkSpec": {
       "oneofs": {
        "_subnet": {
         "oneof": [
          "subnet"
         ]
        },
        "_gateway": {
         "oneof": [
          "gateway"
         ]
        },
        "_ipRange": {
         "oneof": [
          "ipRange"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "subnet": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "internal": {
         "type": "bool",
         "id": 3
        },
        "attachable": {
         "type": "bool",
         "id": 4
        },
        "ipv6": {
         "type": "Ipv6Config",
         "id": 16
        },
        "gateway": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "ipRange": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "driverOptions": {
         "keyType": "string",
         "type": "string",
         "id": 7
        }
       }
      },
      "SecretSpec": {
       "oneofs": {
        "_templateDriver": {
         "oneof": [
          "templateDriver"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "data": {
         "type": "string",
         "id": 2
        },
        "templateDriver": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ConfigSpec": {
       "oneofs": {
        "_templateDriver": {
         "oneof": [
          "templateDriver"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "data": {
         "type": "string",
         "id": 2
        },
        "templateDriver": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ClusterSpec": {
       "oneofs": {
        "_allowPrivileged": {
         "oneof": [
          "allowPrivileged"
         ]
        },
        "_placementStrategy": {
         "oneof": [
          "placementStrategy"
         ]
        },
        "_prometheusUrl": {
         "oneof": [
          "prometheusUrl"
         ]
        },
        "_nodeCertificateGraceMs": {
         "oneof": [
          "nodeCertificateGraceMs"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "taskHistoryLimit": {
         "type": "uint32",
         "id": 2
        },
        "heartbeatPeriodMs": {
         "type": "int64",
         "id": 3
        },
        "nodeDownGraceMs": {
         "type": "int64",
         "id": 4
        },
        "addressPools": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "ipv6AddressPools": {
         "rule": "repeated",
         "type": "string",
         "id": 16
        },
        "subnetPrefixLength": {
         "type": "uint32",
         "id": 6
        },
        "vxlanPort": {
         "type": "uint32",
         "id": 7
        },
        "nodeCertificateValidityMs": {
         "type": "int64",
         "id": 8
        },
        "allowPrivileged": {
         "type": "bool",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "imageCollection": {
         "type": "ImageCollection",
         "id": 10
        },
        "defaultLogDriver": {
         "type": "LogDriver",
         "id": 11
        },
        "placementStrategy": {
         "type": "PlacementStrategy",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        },
        "rebalance": {
         "type": "RebalanceConfig",
         "id": 13
        },
        "prometheusUrl": {
         "type": "string",
         "id": 14,
         "options": {
          "proto3_optional": true
         }
        },
        "nodeCertificateGraceMs": {
         "type": "int64",
         "id": 200,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "OptionalPrograms": {
       "oneofs": {
        "_haproxyProblem": {
         "oneof": [
          "haproxyProblem"
         ]
        },
        "_resticVersion": {
         "oneof": [
          "resticVersion"
         ]
        }
       },
       "fields": {
        "missing": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "haproxyProblem": {
         "type": "string",
         "id": 570,
         "options": {
          "proto3_optional": true
         }
        },
        "resticVersion": {
         "type": "string",
         "id": 800,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Verdict": {
       "values": {
        "VERDICT_UNSPECIFIED": 0,
        "VERDICT_PROGRESSING": 1,
        "VERDICT_SUCCEEDED": 2,
        "VERDICT_FAILED": 3,
        "VERDICT_SUPERSEDED": 4
       }
      },
      "WaitCause": {
       "values": {
        "WAIT_CAUSE_UNSPECIFIED": 0,
        "WAIT_CAUSE_VOLUME_OPERATION": 1,
        "WAIT_CAUSE_VOLUME": 2,
        "WAIT_CAUSE_PLACEMENT": 3,
        "WAIT_CAUSE_DEPENDENCY": 4,
        "WAIT_CAUSE_ENDED": 5,
        "WAIT_CAUSE_CLOSED_PORT": 6,
        "WAIT_CAUSE_RESTARTING": 7,
        "WAIT_CAUSE_NODE_DOWN": 8,
        "WAIT_CAUSE_WORKING": 9,
        "WAIT_CAUSE_STARTING": 10,
        "WAIT_CAUSE_UPDATING": 11,
        "WAIT_CAUSE_MONITORING": 12
       }
      },
      "ServiceFailure": {
       "values": {
        "SERVICE_FAILURE_UNSPECIFIED": 0,
        "SERVICE_FAILURE_TIMEOUT": 1,
        "SERVICE_FAILURE_CRASH_LOOP": 2,
        "SERVICE_FAILURE_GIVEN_UP": 3,
        "SERVICE_FAILURE_PAUSED": 4,
        "SERVICE_FAILURE_ROLLED_BACK": 5,
        "SERVICE_FAILURE_BLOCKED": 6
       }
      },
      "ServiceState": {
       "oneofs": {
        "_failure": {
         "oneof": [
          "failure"
         ]
        },
        "_outageSinceAtMs": {
         "oneof": [
          "outageSinceAtMs"
         ]
        },
        "_suspectTaskId": {
         "oneof": [
          "suspectTaskId"
         ]
        },
        "_answersWarning": {
         "oneof": [
          "answersWarning"
         ]
        },
        "_firstStartWarning": {
         "oneof": [
          "firstStartWarning"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "verdict": {
         "type": "Verdict",
         "id": 2
        },
        "failure": {
         "type": "ServiceFailure",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "wait": {
         "type": "ServiceWait",
         "id": 4
        },
        "message": {
         "type": "string",
         "id": 5
        },
        "desiredCount": {
         "type": "uint32",
         "id": 6
        },
        "settledCount": {
         "type": "uint32",
         "id": 7
        },
        "servingCount": {
         "type": "uint32",
         "id": 8
        },
        "completedCount": {
         "type": "uint32",
         "id": 9
        },
        "surplusCount": {
         "type": "uint32",
         "id": 10
        },
        "outageSinceAtMs": {
         "type": "int64",
         "id": 11,
         "options": {
          "proto3_optional": true
         }
        },
        "unstable": {
         "type": "bool",
         "id": 12
        },
        "lastError": {
         "type": "string",
         "id": 13
        },
        "suspectTaskId": {
         "type": "string",
         "id": 14,
         "options": {
          "proto3_optional": true
         }
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 15
        },
        "slots": {
         "rule": "repeated",
         "type": "SlotProgress",
         "id": 16
        },
        "transfers": {
         "type": "NodeTransfers",
         "id": 890
        },
        "failedPaths": {
         "type": "FailedPaths",
         "id": 1420
        },
        "answersWarning": {
         "type": "string",
         "id": 1421,
         "options": {
          "proto3_optional": true
         }
        },
        "firstStartWarning": {
         "type": "string",
         "id": 1500,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeTransfers": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "NodeTransfer",
         "id": 1
        }
       }
      },
      "NodeTransfer": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "nodeName": {
         "type": "string",
         "id": 2
        },
        "image": {
         "type": "string",
         "id": 3
        },
        "transfer": {
         "type": "ImageTransfer",
         "id": 4,
         "options": {}
        }
       }
      },
      "ServiceWait": {
       "oneofs": {
        "_nodeId": {
         "oneof": [
          "nodeId"
         ]
        },
        "_service": {
         "oneof": [
          "service"
         ]
        }
       },
       "fields": {
        "cause": {
         "type": "WaitCause",
         "id": 1
        },
        "text": {
         "type": "string",
         "id": 2
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 3
        },
        "nodeId": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "service": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SlotProgress": {
       "oneofs": {
        "_previousState": {
         "oneof": [
          "previousState"
         ]
        }
       },
       "fields": {
        "key": {
         "type": "string",
         "id": 1
        },
        "label": {
         "type": "string",
         "id": 2
        },
        "state": {
         "type": "TaskState",
         "id": 3
        },
        "error": {
         "type": "string",
         "id": 4
        },
        "isSettled": {
         "type": "bool",
         "id": 5
        },
        "previousState": {
         "type": "TaskState",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "WatchedChange": {
       "oneofs": {
        "_image": {
         "oneof": [
          "image"
         ]
        },
        "_iteration": {
         "oneof": [
          "iteration"
         ]
        },
        "_toleratesPause": {
         "oneof": [
          "toleratesPause"
         ]
        },
        "_unchanged": {
         "oneof": [
          "unchanged"
         ]
        },
        "_withoutRestartPolicy": {
         "oneof": [
          "withoutRestartPolicy"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "specVersion": {
         "type": "uint64",
         "id": 2
        },
        "image": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "iteration": {
         "type": "uint64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "toleratesPause": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "unchanged": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "withoutRestartPolicy": {
         "type": "bool",
         "id": 1500,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "JudgeServicesRequest": {
       "oneofs": {
        "_sinceAtMs": {
         "oneof": [
          "sinceAtMs"
         ]
        }
       },
       "fields": {
        "changes": {
         "rule": "repeated",
         "type": "WatchedChange",
         "id": 1
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "timeoutMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "JudgeServicesResponse": {
       "fields": {
        "states": {
         "rule": "repeated",
         "type": "ServiceState",
         "id": 1
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "VolumeScope": {
       "values": {
        "VOLUME_SCOPE_UNSPECIFIED": 0,
        "VOLUME_SCOPE_SINGLE": 1,
        "VOLUME_SCOPE_MULTI": 2
       }
      },
      "VolumeSharing": {
       "values": {
        "VOLUME_SHARING_UNSPECIFIED": 0,
        "VOLUME_SHARING_NONE": 1,
        "VOLUME_SHARING_READONLY": 2,
        "VOLUME_SHARING_ONEWRITER": 3,
        "VOLUME_SHARING_ALL": 4
       }
      },
      "VolumeAccess": {
       "values": {
        "VOLUME_ACCESS_UNSPECIFIED": 0,
        "VOLUME_ACCESS_MOUNT": 1,
        "VOLUME_ACCESS_BLOCK": 2
       }
      },
      "VolumeAvailability": {
       "values": {
        "VOLUME_AVAILABILITY_UNSPECIFIED": 0,
        "VOLUME_AVAILABILITY_ACTIVE": 1,
        "VOLUME_AVAILABILITY_PAUSE": 2,
        "VOLUME_AVAILABILITY_DRAIN": 3
       }
      },
      "VolumeSpec": {
       "oneofs": {
        "_access": {
         "oneof": [
          "access"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "group": {
         "type": "string",
         "id": 2
        },
        "driver": {
         "type": "string",
         "id": 3
        },
        "driverOptions": {
         "keyType": "string",
         "type": "string",
         "id": 4
        },
        "scope": {
         "type": "VolumeScope",
         "id": 5
        },
        "sharing": {
         "type": "VolumeSharing",
         "id": 6
        },
        "availability": {
         "type": "VolumeAvailability",
         "id": 7
        },
        "requiredBytes": {
         "type": "int64",
         "id": 8
        },
        "limitBytes": {
         "type": "int64",
         "id": 9
        },
        "requiredTopologies": {
         "rule": "repeated",
         "type": "VolumeTopology",
         "id": 10
        },
        "preferredTopologies": {
         "rule": "repeated",
         "type": "VolumeTopology",
         "id": 11
        },
        "secrets": {
         "type": "VolumeSecrets",
         "id": 12
        },
        "access": {
         "type": "VolumeAccess",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "VolumeSecrets": {
       "fields": {
        "items": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "PluginVolume": {
       "fields": {
        "handle": {
         "type": "string",
         "id": 1
        },
        "capacityBytes": {
         "type": "int64",
         "id": 2
        },
        "context": {
         "keyType": "string",
         "type": "string",
         "id": 3
        },
        "accessibleTopologies": {
         "rule": "repeated",
         "type": "VolumeTopology",
         "id": 4
        }
       }
      },
      "VolumeAttachmentState": {
       "values": {
        "VOLUME_ATTACHMENT_STATE_UNSPECIFIED": 0,
        "VOLUME_ATTACHMENT_STATE_ATTACHING": 1,
        "VOLUME_ATTACHMENT_STATE_ATTACHED": 2,
        "VOLUME_ATTACHMENT_STATE_UNMOUNTING": 3,
        "VOLUME_ATTACHMENT_STATE_DETACHING": 4
       }
      },
      "VolumeAttachment": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "state": {
         "type": "VolumeAttachmentState",
         "id": 2
        },
        "pluginNodeId": {
         "type": "string",
         "id": 3
        },
        "context": {
         "keyType": "string",
         "type": "string",
         "id": 4
        }
       }
      },
      "Volume": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "VolumeSpec",
         "id": 3,
         "options": {}
        },
        "pluginVolume": {
         "type": "PluginVolume",
         "id": 4
        },
        "attachments": {
         "rule": "repeated",
         "type": "VolumeAttachment",
         "id": 5
        },
        "creating": {
         "type": "bool",
         "id": 6
        },
        "removing": {
         "type": "bool",
         "id": 7
        },
        "problem": {
         "type": "string",
         "id": 8
        }
       }
      },
      "NodeVolume": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "spec": {
         "type": "VolumeSpec",
         "id": 2,
         "options": {}
        },
        "pluginVolume": {
         "type": "PluginVolume",
         "id": 3,
         "options": {}
        },
        "attachmentContext": {
         "keyType": "string",
         "type": "string",
         "id": 4
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 5
        }
       }
      },
      "NodeVolumes": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "NodeVolume",
         "id": 1
        }
       }
      },
      "VolumeDeed": {
       "values": {
        "VOLUME_DEED_UNSPECIFIED": 0,
        "VOLUME_DEED_CREATE": 1,
        "VOLUME_DEED_DELETE": 2,
        "VOLUME_DEED_ATTACH": 3,
        "VOLUME_DEED_DETACH": 4,
        "VOLUME_DEED_UNMOUNT": 5
       }
      },
      "VolumeOrder": {
       "fields": {
        "deed": {
         "type": "VolumeDeed",
         "id": 1
        },
        "volume": {
         "type": "Volume",
         "id": 2,
         "options": {}
        },
        "pluginNodeId": {
         "type": "string",
         "id": 3
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 4
        }
       }
      },
      "VolumeOrderResult": {
       "fields": {
        "pluginVolume": {
         "type": "PluginVolume",
         "id": 1
        },
        "attachmentContext": {
         "keyType": "string",
         "type": "string",
         "id": 2
        }
       }
      },
      "Ca": {
       "methods": {
        "GetRootCertificate": {
         "requestType": "GetRootCertificateRequest",
         "responseType": "GetRootCertificateResponse"
        },
        "IssueNodeCertificate": {
         "requestType": "IssueNodeCertificateRequest",
         "responseType": "IssueNodeCertificateResponse"
        },
        "ConfirmRoot": {
         "requestType": "ConfirmRootRequest",
         "responseType": "ConfirmRootResponse"
        }
       }
      },
      "GetRootCertificateRequest": {
       "fields": {}
      },
      "GetRootCertificateResponse": {
       "oneofs": {
        "_nextCertificate": {
         "oneof": [
          "nextCertificate"
         ]
        }
       },
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "nextCertificate": {
         "type": "string",
         "id": 200,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "IssueNodeCertificateRequest": {
       "fields": {
        "certificateRequest": {
         "type": "string",
         "id": 1
        },
        "token": {
         "type": "string",
         "id": 2
        },
        "hostname": {
         "type": "string",
         "id": 3
        },
        "proof": {
         "type": "RenewalProof",
         "id": 200
        },
        "machine": {
         "type": "JoiningMachine",
         "id": 420
        }
       }
      },
      "JoiningMachine": {
       "oneofs": {
        "_followsEncryption": {
         "oneof": [
          "followsEncryption"
         ]
        },
        "_paused": {
         "oneof": [
          "paused"
         ]
        }
       },
       "fields": {
        "networks": {
         "rule": "repeated",
         "type": "NodeRoute",
         "id": 1
        },
        "joinKey": {
         "type": "string",
         "id": 2
        },
        "followsEncryption": {
         "type": "bool",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        },
        "paused": {
         "type": "bool",
         "id": 940,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RenewalProof": {
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "signature": {
         "type": "bytes",
         "id": 2
        }
       }
      },
      "IssueNodeCertificateResponse": {
       "oneofs": {
        "_reservedRange": {
         "oneof": [
          "reservedRange"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "role": {
         "type": "NodeRole",
         "id": 3
        },
        "certificate": {
         "type": "string",
         "id": 4
        },
        "rootCertificate": {
         "type": "string",
         "id": 5
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "reservedRange": {
         "type": "string",
         "id": 420,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ConfirmRootRequest": {
       "fields": {
        "digest": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ConfirmRootResponse": {
       "fields": {}
      },
      "Calls": {
       "methods": {
        "Exchange": {
         "requestType": "ExchangeRequest",
         "requestStream": true,
         "responseType": "ExchangeResponse",
         "responseStream": true
        }
       }
      },
      "ExchangeRequest": {
       "fields": {
        "calls": {
         "rule": "repeated",
         "type": "Call",
         "id": 1
        },
        "cancelled": {
         "rule": "repeated",
         "type": "uint64",
         "id": 2
        }
       }
      },
      "Call": {
       "oneofs": {
        "_forwardedCaller": {
         "oneof": [
          "forwardedCaller"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "uint64",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "request": {
         "type": "bytes",
         "id": 3
        },
        "deadlineMs": {
         "type": "int64",
         "id": 4
        },
        "forwardedCaller": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ExchangeResponse": {
       "fields": {
        "answers": {
         "rule": "repeated",
         "type": "Answer",
         "id": 1
        }
       }
      },
      "Answer": {
       "fields": {
        "id": {
         "type": "uint64",
         "id": 1
        },
        "response": {
         "type": "bytes",
         "id": 2
        },
        "failure": {
         "type": "CallFailure",
         "id": 3
        }
       }
      },
      "CallFailure": {
       "oneofs": {
        "_notLeader": {
         "oneof": [
          "notLeader"
         ]
        },
        "_unanswered": {
         "oneof": [
          "unanswered"
         ]
        },
        "_usageError": {
         "oneof": [
          "usageError"
         ]
        }
       },
       "fields": {
        "code": {
         "type": "uint32",
         "id": 1
        },
        "message": {
         "type": "string",
         "id": 2
        },
        "notLeader": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "unanswered": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "usageError": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Containers": {
       "methods": {
        "PlaceContainer": {
         "requestType": "PlaceContainerRequest",
         "responseType": "PlaceContainerResponse"
        },
        "LeaseContainer": {
         "requestType": "LeaseContainerRequest",
         "responseType": "LeaseContainerResponse"
        },
        "SettleContainer": {
         "requestType": "SettleContainerRequest",
         "responseType": "SettleContainerResponse"
        },
        "AbandonContainer": {
         "requestType": "AbandonContainerRequest",
         "responseType": "AbandonContainerResponse"
        },
        "ListContainers": {
         "requestType": "ListContainersRequest",
         "responseType": "ListContainersResponse"
        },
        "PinVolume": {
         "requestType": "PinVolumeRequest",
         "responseType": "PinVolumeResponse"
        },
        "UnpinVolumes": {
         "requestType": "UnpinVolumesRequest",
         "responseType": "UnpinVolumesResponse"
        }
       }
      },
      "StandaloneState": {
       "values": {
        "STANDALONE_STATE_UNSPECIFIED": 0,
        "STANDALONE_STATE_CREATED": 1,
        "STANDALONE_STATE_RUNNING": 2,
        "STANDALONE_STATE_STOPPED": 3,
        "STANDALONE_STATE_ABANDONED": 4
       }
      },
      "StandaloneContainer": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "containerId": {
         "type": "string",
         "id": 4
        },
        "name": {
         "type": "string",
         "id": 5
        },
        "state": {
         "type": "StandaloneState",
         "id": 6
        },
        "spec": {
         "type": "StandaloneSpec",
         "id": 7,
         "options": {}
        },
        "createdAtMs": {
         "type": "int64",
         "id": 8
        },
        "leasedUntilMs": {
         "type": "int64",
         "id": 9
        },
        "formerName": {
         "type": "string",
         "id": 10
        }
       }
      },
      "StandaloneSpec": {
       "fields": {
        "image": {
         "type": "string",
         "id": 1
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 2
        },
        "ports": {
         "rule": "repeated",
         "type": "StandalonePort",
         "id": 3
        },
        "volumes": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "nanoCpus": {
         "type": "int64",
         "id": 5
        },
        "memoryBytes": {
         "type": "int64",
         "id": 6
        },
        "placement": {
         "type": "StandalonePlacement",
         "id": 660
        }
       }
      },
      "StandalonePlacement": {
       "fields": {
        "variables": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "StandalonePort": {
       "oneofs": {
        "_hostPort": {
         "oneof": [
          "hostPort"
         ]
        }
       },
       "fields": {
        "protocol": {
         "type": "PortProtocol",
         "id": 1
        },
        "targetPort": {
         "type": "uint32",
         "id": 2
        },
        "publishedPort": {
         "type": "uint32",
         "id": 3
        },
        "hostAddress": {
         "type": "string",
         "id": 4
        },
        "hostPort": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "VolumePin": {
       "oneofs": {
        "_stack": {
         "oneof": [
          "stack"
         ]
        },
        "_hostname": {
         "oneof": [
          "hostname"
         ]
        },
        "_created": {
         "oneof": [
          "created"
         ]
        },
        "_missing": {
         "oneof": [
          "missing"
         ]
        },
        "_formerNodeId": {
         "oneof": [
          "formerNodeId"
         ]
        },
        "_perNode": {
         "oneof": [
          "perNode"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "unused": {
         "type": "bool",
         "id": 4
        },
        "stack": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "hostname": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "created": {
         "type": "bool",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "missing": {
         "type": "bool",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "definition": {
         "type": "VolumeOptions",
         "id": 9
        },
        "formerNodeId": {
         "type": "string",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "operation": {
         "type": "VolumeOperation",
         "id": 11
        },
        "history": {
         "type": "VolumeOperationHistory",
         "id": 12
        },
        "backup": {
         "type": "VolumeBackupStatus",
         "id": 13
        },
        "perNode": {
         "type": "bool",
         "id": 14,
         "options": {
          "proto3_optional": true
         }
        },
        "copies": {
         "type": "VolumeCopyRecords",
         "id": 15
        },
        "lastRestore": {
         "type": "RestoreRecord",
         "id": 17
        },
        "doubt": {
         "type": "PinDoubt",
         "id": 16
        },
        "backupPolicy": {
         "type": "StoredBackupPolicy",
         "id": 19
        },
        "foundBackups": {
         "type": "FoundBackups",
         "id": 20
        },
        "taskHostnames": {
         "type": "TaskHostnames",
         "id": 1510
        }
       }
      },
      "TaskHostnames": {
       "fields": {
        "items": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "VolumeCopyRecords": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "VolumeCopyRecord",
         "id": 1
        }
       }
      },
      "VolumeCopyRecord": {
       "oneofs": {
        "_retiredAtMs": {
         "oneof": [
          "retiredAtMs"
         ]
        },
        "_replacedBy": {
         "oneof": [
          "replacedBy"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "identity": {
         "type": "string",
         "id": 3
        },
        "generation": {
         "type": "int64",
         "id": 4
        },
        "retiredAtMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "replacedBy": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "stamped": {
         "type": "bool",
         "id": 7
        },
        "gaps": {
         "type": "DataGaps",
         "id": 8
        }
       }
      },
      "DataGaps": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "DataGap",
         "id": 1
        }
       }
      },
      "DataGap": {
       "oneofs": {
        "_snapshotId": {
         "oneof": [
          "snapshotId"
         ]
        }
       },
       "fields": {
        "fromMs": {
         "type": "int64",
         "id": 1
        },
        "untilMs": {
         "type": "int64",
         "id": 2
        },
        "snapshotId": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RestoreRecord": {
       "oneofs": {
        "_hasLaterAttempt": {
         "oneof": [
          "hasLaterAttempt"
         ]
        },
        "_nodeLostAtMs": {
         "oneof": [
          "nodeLostAtMs"
         ]
        }
       },
       "fields": {
        "operationId": {
         "type": "string",
         "id": 1
        },
        "volumes": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "hadCopy": {
         "type": "bool",
         "id": 3
        },
        "runs": {
         "type": "RestoreRuns",
         "id": 4
        },
        "hasLaterAttempt": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "nodeLostAtMs": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RestoreRuns": {
       "fields": {
        "completed": {
         "rule": "repeated",
         "type": "CompletedRun",
         "id": 1
        },
        "restored": {
         "rule": "repeated",
         "type": "CompletedRun",
         "id": 2
        },
        "replaced": {
         "rule": "repeated",
         "type": "CompletedRun",
         "id": 3
        }
       }
      },
      "PinDoubt": {
       "fields": {
        "sinceMs": {
         "type": "int64",
         "id": 1
        },
        "conflict": {
         "type": "string",
         "id": 2
        }
       }
      },
      "NodeRequirement": {
       "oneofs": {
        "_remedy": {
         "oneof": [
          "remedy"
         ]
        }
       },
       "fields": {
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "reason": {
         "type": "string",
         "id": 2
        },
        "remedy": {
         "type": "string",
         "id": 740,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "FixedAddress": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        }
       }
      },
      "PlaceContainerRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "spec": {
         "type": "StandaloneSpec",
         "id": 2,
         "options": {}
        },
        "constraints": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "requirements": {
         "rule": "repeated",
         "type": "NodeRequirement",
         "id": 4
        },
        "networkIds": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        },
        "addresses": {
         "rule": "repeated",
         "type": "FixedAddress",
         "id": 6
        },
        "platforms": {
         "rule": "repeated",
         "type": "Platform",
         "id": 7
        },
        "logDriver": {
         "type": "string",
         "id": 8
        },
        "volumeDrivers": {
         "rule": "repeated",
         "type": "string",
         "id": 9
        },
        "foundVolumes": {
         "rule": "repeated",
         "type": "FoundVolume",
         "id": 10
        },
        "entryNodeId": {
         "type": "string",
         "id": 11
        }
       }
      },
      "FoundVolume": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "empty": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "PlaceContainerResponse": {
       "fields": {
        "container": {
         "type": "StandaloneContainer",
         "id": 1,
         "options": {}
        },
        "movedVolumes": {
         "rule": "repeated",
         "type": "VolumePin",
         "id": 2
        }
       }
      },
      "LeaseContainerRequest": {
       "oneofs": {
        "_name": {
         "oneof": [
          "name"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "start": {
         "type": "bool",
         "id": 2
        },
        "name": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "addresses": {
         "rule": "repeated",
         "type": "FixedAddress",
         "id": 4
        }
       }
      },
      "LeaseContainerResponse": {
       "fields": {}
      },
      "SettleContainerRequest": {
       "oneofs": {
        "_containerId": {
         "oneof": [
          "containerId"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "containerId": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SettleContainerResponse": {
       "fields": {
        "container": {
         "type": "StandaloneContainer",
         "id": 1
        }
       }
      },
      "AbandonContainerRequest": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        }
       }
      },
      "AbandonContainerResponse": {
       "fields": {}
      },
      "ListContainersRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "stale": {
         "type": "bool",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListContainersResponse": {
       "fields": {
        "containers": {
         "rule": "repeated",
         "type": "StandaloneContainer",
         "id": 1
        },
        "volumes": {
         "rule": "repeated",
         "type": "VolumePin",
         "id": 2
        }
       }
      },
      "PinVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "definition": {
         "type": "VolumeOptions",
         "id": 3
        }
       }
      },
      "PinVolumeResponse": {
       "fields": {
        "volume": {
         "type": "VolumePin",
         "id": 1,
         "options": {}
        }
       }
      },
      "UnpinVolumesRequest": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "UnpinVolumesResponse": {
       "fields": {}
      },
      "CsiIdentity": {
       "options": {},
       "methods": {
        "GetPluginInfo": {
         "requestType": "GetPluginInfoRequest",
         "responseType": "GetPluginInfoResponse"
        },
        "GetPluginCapabilities": {
         "requestType": "GetPluginCapabilitiesRequest",
         "responseType": "GetPluginCapabilitiesResponse"
        }
       }
      },
      "CsiController": {
       "options": {},
       "methods": {
        "ControllerGetCapabilities": {
         "requestType": "ControllerGetCapabilitiesRequest",
         "responseType": "ControllerGetCapabilitiesResponse"
        },
        "CreateVolume": {
         "requestType": "CsiControllerCreateVolumeRequest",
         "responseType": "CsiControllerCreateVolumeResponse"
        },
        "DeleteVolume": {
         "requestType": "DeleteVolumeRequest",
         "responseType": "DeleteVolumeResponse"
        },
        "ControllerPublishVolume": {
         "requestType": "ControllerPublishVolumeRequest",
         "responseType": "ControllerPublishVolumeResponse"
        },
        "ControllerUnpublishVolume": {
         "requestType": "ControllerUnpublishVolumeRequest",
         "responseType": "ControllerUnpublishVolumeResponse"
        }
       }
      },
      "CsiNode": {
       "options": {},
       "methods": {
        "NodeGetInfo": {
         "requestType": "NodeGetInfoRequest",
         "responseType": "NodeGetInfoResponse"
        },
        "NodeGetCapabilities": {
         "requestType": "NodeGetCapabilitiesRequest",
         "responseType": "NodeGetCapabilitiesResponse"
        },
        "NodeStageVolume": {
         "requestType": "NodeStageVolumeRequest",
         "responseType": "NodeStageVolumeResponse"
        },
        "NodePublishVolume": {
         "requestType": "NodePublishVolumeRequest",
         "responseType": "NodePublishVolumeResponse"
        },
        "NodeUnpublishVolume": {
         "requestType": "NodeUnpublishVolumeRequest",
         "responseType": "NodeUnpublishVolumeResponse"
        },
        "NodeUnstageVolume": {
         "requestType": "NodeUnstageVolumeRequest",
         "responseType": "NodeUnstageVolumeResponse"
        }
       }
      },
      "GetPluginInfoRequest": {
       "fields": {}
      },
      "GetPluginInfoResponse": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "vendorVersion": {
         "type": "string",
         "id": 2
        }
       }
      },
      "CsiCapabilityType": {
       "fields": {
        "type": {
         "type": "uint32",
         "id": 1
        }
       }
      },
      "GetPluginCapabilitiesRequest": {
       "fields": {}
      },
      "GetPluginCapabilitiesResponse": {
       "fields": {
        "capabilities": {
         "rule": "repeated",
         "type": "CsiPluginCapability",
         "id": 1
        }
       }
      },
      "CsiPluginCapability": {
       "fields": {
        "service": {
         "type": "CsiCapabilityType",
         "id": 1
        }
       }
      },
      "CsiRpcCapability": {
       "fields": {
        "rpc": {
         "type": "CsiCapabilityType",
         "id": 1
        }
       }
      },
      "ControllerGetCapabilitiesRequest": {
       "fields": {}
      },
      "ControllerGetCapabilitiesResponse": {
       "fields": {
        "capabilities": {
         "rule": "repeated",
         "type": "CsiRpcCapability",
         "id": 1
        }
       }
      },
      "CsiCapacityRange": {
       "fields": {
        "requiredBytes": {
         "type": "int64",
         "id": 1
        },
        "limitBytes": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "CsiMountVolume": {
       "fields": {
        "fsType": {
         "type": "string",
         "id": 1
        },
        "mountFlags": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "CsiBlockVolume": {
       "fields": {}
      },
      "CsiAccessMode": {
       "fields": {
        "mode": {
         "type": "uint32",
         "id": 1
        }
       }
      },
      "CsiVolumeCapability": {
       "fields": {
        "block": {
         "type": "CsiBlockVolume",
         "id": 1
        },
        "mount": {
         "type": "CsiMountVolume",
         "id": 2
        },
        "accessMode": {
         "type": "CsiAccessMode",
         "id": 3,
         "options": {}
        }
       }
      },
      "CsiTopology": {
       "fields": {
        "segments": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "CsiTopologyRequirement": {
       "fields": {
        "requisite": {
         "rule": "repeated",
         "type": "CsiTopology",
         "id": 1
        },
        "preferred": {
         "rule": "repeated",
         "type": "CsiTopology",
         "id": 2
        }
       }
      },
      "CsiControllerCreateVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "capacityRange": {
         "type": "CsiCapacityRange",
         "id": 2
        },
        "volumeCapabilities": {
         "rule": "repeated",
         "type": "CsiVolumeCapability",
         "id": 3
        },
        "parameters": {
         "keyType": "string",
         "type": "string",
         "id": 4
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 5
        },
        "accessibilityRequirements": {
         "type": "CsiTopologyRequirement",
         "id": 7
        }
       }
      },
      "CsiVolume": {
       "fields": {
        "capacityBytes": {
         "type": "int64",
         "id": 1
        },
        "volumeId": {
         "type": "string",
         "id": 2
        },
        "volumeContext": {
         "keyType": "string",
         "type": "string",
         "id": 3
        },
        "accessibleTopology": {
         "rule": "repeated",
         "type": "CsiTopology",
         "id": 5
        }
       }
      },
      "CsiControllerCreateVolumeResponse": {
       "fields": {
        "volume": {
         "type": "CsiVolume",
         "id": 1,
         "options": {}
        }
       }
      },
      "DeleteVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 2
        }
       }
      },
      "DeleteVolumeResponse": {
       "fields": {}
      },
      "ControllerPublishVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "volumeCapability": {
         "type": "CsiVolumeCapability",
         "id": 3,
         "options": {}
        },
        "readonly": {
         "type": "bool",
         "id": 4
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 5
        },
        "volumeContext": {
         "keyType": "string",
         "type": "string",
         "id": 6
        }
       }
      },
      "ControllerPublishVolumeResponse": {
       "fields": {
        "publishContext": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "ControllerUnpublishVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 3
        }
       }
      },
      "ControllerUnpublishVolumeResponse": {
       "fields": {}
      },
      "NodeGetInfoRequest": {
       "fields": {}
      },
      "NodeGetInfoResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "maxVolumesPerNode": {
         "type": "int64",
         "id": 2
        },
        "accessibleTopology": {
         "type": "CsiTopology",
         "id": 3
        }
       }
      },
      "NodeGetCapabilitiesRequest": {
       "fields": {}
      },
      "NodeGetCapabilitiesResponse": {
       "fields": {
        "capabilities": {
         "rule": "repeated",
         "type": "CsiRpcCapability",
         "id": 1
        }
       }
      },
      "NodeStageVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "publishContext": {
         "keyType": "string",
         "type": "string",
         "id": 2
        },
        "stagingTargetPath": {
         "type": "string",
         "id": 3
        },
        "volumeCapability": {
         "type": "CsiVolumeCapability",
         "id": 4,
         "options": {}
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 5
        },
        "volumeContext": {
         "keyType": "string",
         "type": "string",
         "id": 6
        }
       }
      },
      "NodeStageVolumeResponse": {
       "fields": {}
      },
      "NodePublishVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "publishContext": {
         "keyType": "string",
         "type": "string",
         "id": 2
        },
        "stagingTargetPath": {
         "type": "string",
         "id": 3
        },
        "targetPath": {
         "type": "string",
         "id": 4
        },
        "volumeCapability": {
         "type": "CsiVolumeCapability",
         "id": 5,
         "options": {}
        },
        "readonly": {
         "type": "bool",
         "id": 6
        },
        "secrets": {
         "keyType": "string",
         "type": "string",
         "id": 7
        },
        "volumeContext": {
         "keyType": "string",
         "type": "string",
         "id": 8
        }
       }
      },
      "NodePublishVolumeResponse": {
       "fields": {}
      },
      "NodeUnpublishVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "targetPath": {
         "type": "string",
         "id": 2
        }
       }
      },
      "NodeUnpublishVolumeResponse": {
       "fields": {}
      },
      "NodeUnstageVolumeRequest": {
       "fields": {
        "volumeId": {
         "type": "string",
         "id": 1
        },
        "stagingTargetPath": {
         "type": "string",
         "id": 2
        }
       }
      },
      "NodeUnstageVolumeResponse": {
       "fields": {}
      },
      "Dashboard": {
       "methods": {
        "CreateLoginLink": {
         "requestType": "CreateLoginLinkRequest",
         "responseType": "CreateLoginLinkResponse"
        },
        "ReplaceSession": {
         "requestType": "ReplaceSessionRequest",
         "responseType": "ReplaceSessionResponse"
        }
       }
      },
      "DashboardSession": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "userId": {
         "type": "string",
         "id": 3
        },
        "certificateFingerprint": {
         "type": "string",
         "id": 4
        },
        "expiresAtMs": {
         "type": "int64",
         "id": 5
        },
        "origin": {
         "type": "string",
         "id": 6
        }
       }
      },
      "CreateLoginLinkRequest": {
       "fields": {}
      },
      "CreateLoginLinkResponse": {
       "fields": {
        "url": {
         "type": "string",
         "id": 1
        },
        "expiresAtMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "ReplaceSessionRequest": {
       "oneofs": {
        "_removedId": {
         "oneof": [
          "removedId"
         ]
        }
       },
       "fields": {
        "removedId": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "added": {
         "type": "DashboardSession",
         "id": 2
        }
       }
      },
      "ReplaceSessionResponse": {
       "fields": {}
      },
      "Dispatcher": {
       "methods": {
        "Session": {
         "requestType": "SessionRequest",
         "requestStream": true,
         "responseType": "SessionResponse",
         "responseStream": true
        }
       }
      },
      "SessionRequest": {
       "oneofs": {
        "kind": {
         "oneof": [
          "register",
          "heartbeat",
          "taskStatuses",
          "networkAcknowledgement",
          "descriptionChanged",
          "containerAttachments",
          "nodeAnswer",
          "resourceUsage",
          "proxyAcknowledgement"
         ]
        }
       },
       "fields": {
        "register": {
         "type": "Register",
         "id": 1
        },
        "heartbeat": {
         "type": "Heartbeat",
         "id": 2
        },
        "taskStatuses": {
         "type": "TaskStatusBatch",
         "id": 3
        },
        "networkAcknowledgement": {
         "type": "NetworkAcknowledgement",
         "id": 4
        },
        "descriptionChanged": {
         "type": "DescriptionChanged",
         "id": 5
        },
        "containerAttachments": {
         "type": "ContainerAttachmentReport",
         "id": 6
        },
        "nodeAnswer": {
         "type": "NodeAnswer",
         "id": 7
        },
        "resourceUsage": {
         "type": "ResourceUsageReport",
         "id": 8
        },
        "proxyAcknowledgement": {
         "type": "ProxyAcknowledgement",
         "id": 580
        }
       }
      },
      "TaskUsage": {
       "oneofs": {
        "_receivedBytesPerSecond": {
         "oneof": [
          "receivedBytesPerSecond"
         ]
        },
        "_sentBytesPerSecond": {
         "oneof": [
          "sentBytesPerSecond"
         ]
        },
        "_forStats": {
         "oneof": [
          "forStats"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "nanoCpus": {
         "type": "int64",
         "id": 2
        },
        "memoryBytes": {
         "type": "int64",
         "id": 3
        },
        "receivedBytesPerSecond": {
         "type": "int64",
         "id": 300,
         "options": {
          "proto3_optional": true
         }
        },
        "sentBytesPerSecond": {
         "type": "int64",
         "id": 301,
         "options": {
          "proto3_optional": true
         }
        },
        "forStats": {
         "type": "bool",
         "id": 302,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ResourceUsageReport": {
       "fields": {
        "usages": {
         "rule": "repeated",
         "type": "TaskUsage",
         "id": 1
        },
        "machine": {
         "type": "MachineUsage",
         "id": 640
        },
        "traffic": {
         "type": "TrafficReport",
         "id": 1400
        }
       }
      },
      "Register": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        },
        "_takesNetworkChanges": {
         "oneof": [
          "takesNetworkChanges"
         ]
        },
        "_takesAssignmentParts": {
         "oneof": [
          "takesAssignmentParts"
         ]
        },
        "_takesSpecSources": {
         "oneof": [
          "takesSpecSources"
         ]
        }
       },
       "fields": {
        "description": {
         "type": "NodeDescription",
         "id": 1,
         "options": {}
        },
        "advertiseAddress": {
         "type": "string",
         "id": 2
        },
        "ipv6Address": {
         "type": "string",
         "id": 16,
         "options": {
          "proto3_optional": true
         }
        },
        "takesNetworkChanges": {
         "type": "bool",
         "id": 17,
         "options": {
          "proto3_optional": true
         }
        },
        "heldAssignments": {
         "type": "HeldAssignments",
         "id": 18
        },
        "heldNetworkState": {
         "type": "HeldNetworkState",
         "id": 19
        },
        "heldFiles": {
         "type": "HeldFiles",
         "id": 40
        },
        "takesAssignmentParts": {
         "type": "bool",
         "id": 41,
         "options": {
          "proto3_optional": true
         }
        },
        "takesSpecSources": {
         "type": "bool",
         "id": 42,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "HeldFiles": {
       "fields": {
        "fileIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "HeldNetworkState": {
       "oneofs": {
        "_routingDigest": {
         "oneof": [
          "routingDigest"
         ]
        }
       },
       "fields": {
        "peersDigest": {
         "type": "bytes",
         "id": 1
        },
        "networks": {
         "rule": "repeated",
         "type": "HeldNetwork",
         "id": 2
        },
        "portsDigest": {
         "type": "bytes",
         "id": 3
        },
        "routingDigest": {
         "type": "bytes",
         "id": 580,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "HeldNetwork": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "digest": {
         "type": "bytes",
         "id": 2
        }
       }
      },
      "HeldAssignments": {
       "fields": {
        "tasks": {
         "rule": "repeated",
         "type": "HeldTask",
         "id": 1
        },
        "asOfIndex": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "HeldTask": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "Heartbeat": {
       "fields": {}
      },
      "TaskStatusUpdate": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "status": {
         "type": "TaskStatus",
         "id": 2,
         "options": {}
        }
       }
      },
      "TaskStatusBatch": {
       "fields": {
        "updates": {
         "rule": "repeated",
         "type": "TaskStatusUpdate",
         "id": 1
        }
       }
      },
      "NetworkAcknowledgement": {
       "fields": {
        "version": {
         "type": "uint64",
         "id": 1
        }
       }
      },
      "DescriptionChanged": {
       "fields": {
        "description": {
         "type": "NodeDescription",
         "id": 1,
         "options": {}
        }
       }
      },
      "ContainerAttachmentReport": {
       "fields": {
        "attachments": {
         "rule": "repeated",
         "type": "ContainerAttachment",
         "id": 1
        }
       }
      },
      "SessionResponse": {
       "oneofs": {
        "kind": {
         "oneof": [
          "redirect",
          "registered",
          "heartbeatAcknowledgement",
          "assignmentSet",
          "assignmentChange",
          "networkState",
          "managersChanged",
          "nodeDirectives",
          "nodeQuestion",
          "networkChange",
          "nodeFiles",
          "proxyCredentialsChange"
         ]
        }
       },
       "fields": {
        "redirect": {
         "type": "Redirect",
         "id": 1
        },
        "registered": {
         "type": "Registered",
         "id": 2
        },
        "heartbeatAcknowledgement": {
         "type": "HeartbeatAcknowledgement",
         "id": 3
        },
        "assignmentSet": {
         "type": "AssignmentSet",
         "id": 4
        },
        "assignmentChange": {
         "type": "AssignmentChange",
         "id": 5
        },
        "networkState": {
         "type": "NetworkState",
         "id": 6
        },
        "managersChanged": {
         "type": "ManagersChanged",
         "id": 7
        },
        "nodeDirectives": {
         "type": "NodeDirectives",
         "id": 8
        },
        "nodeQuestion": {
         "type": "NodeQuestion",
         "id": 9
        },
        "networkChange": {
         "type": "NetworkChange",
         "id": 10
        },
        "nodeFiles": {
         "type": "NodeFiles",
         "id": 40
        },
        "proxyCredentialsChange": {
         "type": "ProxyCredentialsChange",
         "id": 580
        }
       }
      },
      "Redirect": {
       "fields": {
        "leaderAddress": {
         "type": "string",
         "id": 1
        }
       }
      },
      "Registered": {
       "fields": {
        "sessionId": {
         "type": "string",
         "id": 1
        },
        "heartbeatPeriodMs": {
         "type": "int64",
         "id": 2
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "HeartbeatAcknowledgement": {
       "oneofs": {
        "_asOfIndex": {
         "oneof": [
          "asOfIndex"
         ]
        },
        "_patienceMs": {
         "oneof": [
          "patienceMs"
         ]
        }
       },
       "fields": {
        "heartbeatPeriodMs": {
         "type": "int64",
         "id": 1
        },
        "asOfIndex": {
         "type": "uint64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "patienceMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ManagersChanged": {
       "fields": {
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "NodeDirectives": {
       "oneofs": {
        "_role": {
         "oneof": [
          "role"
         ]
        },
        "_rootDigest": {
         "oneof": [
          "rootDigest"
         ]
        },
        "_usagePeriodMs": {
         "oneof": [
          "usagePeriodMs"
         ]
        },
        "_plannedStop": {
         "oneof": [
          "plannedStop"
         ]
        }
       },
       "fields": {
        "credentials": {
         "rule": "repeated",
         "type": "ServiceCredentials",
         "id": 1
        },
        "keptImages": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "imageCollection": {
         "type": "ImageCollection",
         "id": 3,
         "options": {}
        },
        "defaultLogDriver": {
         "type": "LogDriver",
         "id": 4
        },
        "measuredServices": {
         "rule": "repeated",
         "type": "MeasuredService",
         "id": 5
        },
        "role": {
         "type": "NodeRole",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "volumes": {
         "type": "NodeVolumes",
         "id": 50
        },
        "poolImages": {
         "type": "PoolImages",
         "id": 140
        },
        "rootDigest": {
         "type": "string",
         "id": 200,
         "options": {
          "proto3_optional": true
         }
        },
        "usagePeriodMs": {
         "type": "int64",
         "id": 300,
         "options": {
          "proto3_optional": true
         }
        },
        "prepulls": {
         "type": "PrepullOrders",
         "id": 310
        },
        "knownVolumes": {
         "type": "KnownVolumes",
         "id": 320
        },
        "plannedStop": {
         "type": "PlannedStop",
         "id": 330,
         "options": {
          "proto3_optional": true
         }
        },
        "credentialsByRegistry": {
         "type": "CredentialsByRegistry",
         "id": 440
        },
        "formerImages": {
         "type": "FormerImages",
         "id": 1220
        },
        "endingServices": {
         "type": "EndingServices",
         "id": 1230
        }
       }
      },
      "EndingServices": {
       "fields": {
        "serviceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "FormerImages": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "FormerImage",
         "id": 1
        }
       }
      },
      "FormerImage": {
       "fields": {
        "image": {
         "type": "string",
         "id": 1
        },
        "credentials": {
         "type": "RegistryCredentials",
         "id": 2
        }
       }
      },
      "CredentialsByRegistry": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "ServiceCredentials",
         "id": 1
        }
       }
      },
      "KnownVolumes": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "KnownVolume",
         "id": 1
        }
       }
      },
      "KnownVolume": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "mustExist": {
         "type": "bool",
         "id": 2
        },
        "definition": {
         "type": "VolumeOptions",
         "id": 3
        }
       }
      },
      "PrepullOrders": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "PrepullOrder",
         "id": 1
        }
       }
      },
      "PrepullOrder": {
       "oneofs": {
        "_imageId": {
         "oneof": [
          "imageId"
         ]
        },
        "_formerImage": {
         "oneof": [
          "formerImage"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "serviceId": {
         "type": "string",
         "id": 2
        },
        "image": {
         "type": "string",
         "id": 3
        },
        "orderedAtMs": {
         "type": "int64",
         "id": 4
        },
        "imageId": {
         "type": "string",
         "id": 520,
         "options": {
          "proto3_optional": true
         }
        },
        "formerImage": {
         "type": "string",
         "id": 1260,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PoolImages": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "PoolImage",
         "id": 1
        }
       }
      },
      "PoolImage": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "imageId": {
         "type": "string",
         "id": 2
        },
        "inRegistry": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "NodeFiles": {
       "fields": {
        "fileIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "contents": {
         "rule": "repeated",
         "type": "FileContent",
         "id": 2
        }
       }
      },
      "FileContent": {
       "oneofs": {
        "_template": {
         "oneof": [
          "template"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "data": {
         "type": "string",
         "id": 2
        },
        "template": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "MeasuredService": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "periodMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "ServiceCredentials": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "credentials": {
         "type": "RegistryCredentials",
         "id": 2,
         "options": {}
        }
       }
      },
      "AssignmentSet": {
       "oneofs": {
        "_asOfIndex": {
         "oneof": [
          "asOfIndex"
         ]
        },
        "_continues": {
         "oneof": [
          "continues"
         ]
        }
       },
       "fields": {
        "tasks": {
         "rule": "repeated",
         "type": "Task",
         "id": 1
        },
        "resultsIn": {
         "type": "uint64",
         "id": 2
        },
        "asOfIndex": {
         "type": "uint64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "continues": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "specSources": {
         "type": "SpecSources",
         "id": 5
        }
       }
      },
      "SpecSources": {
       "fields": {
        "taskIds": {
         "keyType": "string",
         "type": "string",
         "id": 1
        }
       }
      },
      "AssignmentChange": {
       "oneofs": {
        "_asOfIndex": {
         "oneof": [
          "asOfIndex"
         ]
        }
       },
       "fields": {
        "appliesTo": {
         "type": "uint64",
         "id": 1
        },
        "resultsIn": {
         "type": "uint64",
         "id": 2
        },
        "updated": {
         "rule": "repeated",
         "type": "Task",
         "id": 3
        },
        "removedTaskIds": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "asOfIndex": {
         "type": "uint64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "specSources": {
         "type": "SpecSources",
         "id": 6
        }
       }
      },
      "NetworkState": {
       "oneofs": {
        "_encryptionStage": {
         "oneof": [
          "encryptionStage"
         ]
        }
       },
       "fields": {
        "version": {
         "type": "uint64",
         "id": 1
        },
        "vxlanPort": {
         "type": "uint32",
         "id": 2
        },
        "meshIndex": {
         "type": "uint32",
         "id": 3
        },
        "peers": {
         "rule": "repeated",
         "type": "NetworkPeer",
         "id": 4
        },
        "networks": {
         "rule": "repeated",
         "type": "NodeNetwork",
         "id": 5
        },
        "ports": {
         "rule": "repeated",
         "type": "PublishedPort",
         "id": 6
        },
        "routing": {
         "type": "Routing",
         "id": 580
        },
        "encryptionStage": {
         "type": "uint32",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NetworkChange": {
       "oneofs": {
        "_encryptionStage": {
         "oneof": [
          "encryptionStage"
         ]
        }
       },
       "fields": {
        "appliesTo": {
         "type": "uint64",
         "id": 1
        },
        "version": {
         "type": "uint64",
         "id": 2
        },
        "vxlanPort": {
         "type": "uint32",
         "id": 3
        },
        "meshIndex": {
         "type": "uint32",
         "id": 4
        },
        "updatedPeers": {
         "rule": "repeated",
         "type": "NetworkPeer",
         "id": 5
        },
        "removedPeerIds": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "networks": {
         "rule": "repeated",
         "type": "NodeNetwork",
         "id": 7
        },
        "changedNetworks": {
         "rule": "repeated",
         "type": "NodeNetworkChange",
         "id": 8
        },
        "removedNetworkIds": {
         "rule": "repeated",
         "type": "string",
         "id": 9
        },
        "portServiceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 10
        },
        "ports": {
         "rule": "repeated",
         "type": "PublishedPort",
         "id": 11
        },
        "routing": {
         "type": "RoutingChange",
         "id": 580
        },
        "encryptionStage": {
         "type": "uint32",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeNetworkChange": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "updatedEndpoints": {
         "rule": "repeated",
         "type": "NetworkEndpoint",
         "id": 2
        },
        "removedTaskIds": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "updatedServices": {
         "rule": "repeated",
         "type": "NetworkService",
         "id": 4
        },
        "removedServiceIds": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        }
       }
      },
      "NetworkPeer": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        },
        "_underlayMtuBytes": {
         "oneof": [
          "underlayMtuBytes"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "meshIndex": {
         "type": "uint32",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "ipv6Address": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "encryption": {
         "type": "NodeEncryption",
         "id": 5
        },
        "underlayMtuBytes": {
         "type": "uint32",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeNetwork": {
       "oneofs": {
        "_dottedName": {
         "oneof": [
          "dottedName"
         ]
        },
        "_encrypted": {
         "oneof": [
          "encrypted"
         ]
        },
        "_privateEngineName": {
         "oneof": [
          "privateEngineName"
         ]
        }
       },
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "dottedName": {
         "type": "string",
         "id": 670,
         "options": {
          "proto3_optional": true
         }
        },
        "vni": {
         "type": "uint32",
         "id": 3
        },
        "subnet": {
         "type": "string",
         "id": 4
        },
        "gateway": {
         "type": "string",
         "id": 5
        },
        "internal": {
         "type": "bool",
         "id": 6
        },
        "endpoints": {
         "rule": "repeated",
         "type": "NetworkEndpoint",
         "id": 7
        },
        "services": {
         "rule": "repeated",
         "type": "NetworkService",
         "id": 8
        },
        "ipv6": {
         "type": "Ipv6Subnet",
         "id": 24
        },
        "attachable": {
         "type": "bool",
         "id": 9
        },
        "addressBlocks": {
         "rule": "repeated",
         "type": "AddressBlock",
         "id": 10
        },
        "containers": {
         "rule": "repeated",
         "type": "NetworkContainer",
         "id": 11
        },
        "mtuBytes": {
         "type": "uint32",
         "id": 12
        },
        "encrypted": {
         "type": "bool",
         "id": 13,
         "options": {
          "proto3_optional": true
         }
        },
        "privateEngineName": {
         "type": "bool",
         "id": 680,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NetworkContainer": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        },
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "ipv6Address": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NetworkEndpoint": {
       "oneofs": {
        "_ipv6Address": {
         "oneof": [
          "ipv6Address"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "ipv6Address": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "names": {
         "type": "EndpointNames",
         "id": 16
        }
       }
      },
      "EndpointNames": {
       "oneofs": {
        "_started": {
         "oneof": [
          "started"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "started": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Balancing": {
       "fields": {
        "sessionAffinity": {
         "type": "SessionAffinity",
         "id": 1
        },
        "weights": {
         "rule": "repeated",
         "type": "uint32",
         "id": 2
        }
       }
      },
      "ServicePort": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "protocol": {
         "type": "PortProtocol",
         "id": 2
        },
        "targetPort": {
         "type": "uint32",
         "id": 3
        }
       }
      },
      "NetworkService": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "mode": {
         "type": "EndpointMode",
         "id": 4
        },
        "virtualIp": {
         "type": "string",
         "id": 5
        },
        "backends": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "balancing": {
         "type": "Balancing",
         "id": 16
        },
        "naming": {
         "type": "ServiceNaming",
         "id": 17
        },
        "ipv6": {
         "type": "ServiceIpv6",
         "id": 24
        }
       }
      },
      "ServiceIpv6": {
       "fields": {
        "virtualIp": {
         "type": "string",
         "id": 1
        },
        "backends": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "ServiceNaming": {
       "oneofs": {
        "_containerName": {
         "oneof": [
          "containerName"
         ]
        },
        "_privateContainerName": {
         "oneof": [
          "privateContainerName"
         ]
        }
       },
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "ports": {
         "rule": "repeated",
         "type": "ServicePort",
         "id": 2
        },
        "containerName": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "privateContainerName": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PublishedPort": {
       "oneofs": {
        "_hostAddress": {
         "oneof": [
          "hostAddress"
         ]
        },
        "_hostInterface": {
         "oneof": [
          "hostInterface"
         ]
        },
        "_proxyProtocol": {
         "oneof": [
          "proxyProtocol"
         ]
        },
        "_standalone": {
         "oneof": [
          "standalone"
         ]
        },
        "_takesOver": {
         "oneof": [
          "takesOver"
         ]
        }
       },
       "fields": {
        "protocol": {
         "type": "PortProtocol",
         "id": 1
        },
        "publishedPort": {
         "type": "uint32",
         "id": 2
        },
        "targetPort": {
         "type": "uint32",
         "id": 3
        },
        "serviceId": {
         "type": "string",
         "id": 4
        },
        "backends": {
         "rule": "repeated",
         "type": "PublishedBackend",
         "id": 5
        },
        "balancing": {
         "type": "Balancing",
         "id": 6
        },
        "hostAddress": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "hostInterface": {
         "type": "string",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "proxyProtocol": {
         "type": "ProxyProtocol",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "lostNodes": {
         "type": "LostNodes",
         "id": 10
        },
        "standalone": {
         "type": "bool",
         "id": 120,
         "options": {
          "proto3_optional": true
         }
        },
        "takesOver": {
         "type": "bool",
         "id": 680,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LostNodes": {
       "fields": {
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "PublishedBackend": {
       "oneofs": {
        "_hasIpv6": {
         "oneof": [
          "hasIpv6"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "hasIpv6": {
         "type": "bool",
         "id": 16,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NodeQuestion": {
       "fields": {
        "questionId": {
         "type": "string",
         "id": 1
        },
        "deadlineMs": {
         "type": "int64",
         "id": 2
        },
        "inquiry": {
         "type": "NodeInquiry",
         "id": 3,
         "options": {}
        }
       }
      },
      "NodeInquiry": {
       "oneofs": {
        "kind": {
         "oneof": [
          "probeNetwork",
          "connectContainer",
          "disconnectContainer",
          "rotateKeys",
          "findImage",
          "openTunnel",
          "volumeOrder",
          "probeRoutes"
         ]
        }
       },
       "fields": {
        "probeNetwork": {
         "type": "ProbeNetwork",
         "id": 1
        },
        "connectContainer": {
         "type": "ConnectContainer",
         "id": 2
        },
        "disconnectContainer": {
         "type": "DisconnectContainer",
         "id": 3
        },
        "rotateKeys": {
         "type": "RotateKeys",
         "id": 4
        },
        "findImage": {
         "type": "FindImage",
         "id": 5
        },
        "openTunnel": {
         "type": "OpenTunnel",
         "id": 6
        },
        "volumeOrder": {
         "type": "VolumeOrder",
         "id": 50
        },
        "probeRoutes": {
         "type": "ProbeRoutes",
         "id": 7
        }
       }
      },
      "ProbeRoutes": {
       "fields": {
        "probes": {
         "rule": "repeated",
         "type": "RouteProbe",
         "id": 1
        }
       }
      },
      "RouteProbe": {
       "fields": {
        "route": {
         "type": "string",
         "id": 1
        },
        "serviceName": {
         "type": "string",
         "id": 2
        },
        "path": {
         "type": "string",
         "id": 3
        }
       }
      },
      "RouteStatuses": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "uint32",
         "id": 1
        }
       }
      },
      "RotateKeys": {
       "fields": {}
      },
      "FindImage": {
       "fields": {
        "image": {
         "type": "string",
         "id": 1
        },
        "registryAuth": {
         "type": "string",
         "id": 2
        },
        "comparison": {
         "type": "ImageComparison",
         "id": 1240
        }
       }
      },
      "ImageComparison": {
       "fields": {
        "digest": {
         "type": "string",
         "id": 1
        },
        "platforms": {
         "rule": "repeated",
         "type": "Platform",
         "id": 2
        }
       }
      },
      "NodeAnswer": {
       "fields": {
        "questionId": {
         "type": "string",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        },
        "networkProbe": {
         "type": "NetworkProbeReport",
         "id": 3
        },
        "foundImage": {
         "type": "ResolveImageResponse",
         "id": 4
        },
        "volumeOrder": {
         "type": "VolumeOrderResult",
         "id": 50
        },
        "routeStatuses": {
         "type": "RouteStatuses",
         "id": 5
        }
       }
      },
      "ConnectContainer": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "container": {
         "type": "string",
         "id": 2
        },
        "aliases": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "DisconnectContainer": {
       "fields": {
        "networkId": {
         "type": "string",
         "id": 1
        },
        "container": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ProbeNetwork": {
       "oneofs": {
        "_systemChecks": {
         "oneof": [
          "systemChecks"
         ]
        }
       },
       "fields": {
        "probeId": {
         "type": "string",
         "id": 1
        },
        "port": {
         "type": "uint32",
         "id": 2
        },
        "targets": {
         "rule": "repeated",
         "type": "NetworkPeer",
         "id": 3
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "durationMs": {
         "type": "int64",
         "id": 5
        },
        "systemChecks": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "NetworkProbeReport": {
       "fields": {
        "heardAtMs": {
         "type": "int64",
         "id": 1
        },
        "answeredAtMs": {
         "type": "int64",
         "id": 2
        },
        "paths": {
         "rule": "repeated",
         "type": "PathProbe",
         "id": 3
        },
        "managers": {
         "rule": "repeated",
         "type": "ManagerProbe",
         "id": 4
        },
        "findings": {
         "rule": "repeated",
         "type": "NetworkFinding",
         "id": 5
        },
        "rulesDigest": {
         "type": "string",
         "id": 6
        },
        "wantedRulesDigest": {
         "type": "string",
         "id": 7
        },
        "underlayMtuBytes": {
         "type": "uint32",
         "id": 8
        },
        "checksumErrors": {
         "type": "uint64",
         "id": 9
        },
        "system": {
         "type": "SystemSummary",
         "id": 10
        },
        "optionalPrograms": {
         "type": "OptionalPrograms",
         "id": 11
        },
        "tunnels": {
         "type": "TunnelReport",
         "id": 900
        }
       }
      },
      "TunnelReport": {
       "oneofs": {
        "_sparePort": {
         "oneof": [
          "sparePort"
         ]
        }
       },
       "fields": {
        "sparePort": {
         "type": "uint32",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "heardNodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "handshakes": {
         "rule": "repeated",
         "type": "TunnelHandshake",
         "id": 3
        }
       }
      },
      "TunnelHandshake": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "ageMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "PathProbe": {
       "oneofs": {
        "_heardOnAlternate": {
         "oneof": [
          "heardOnAlternate"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "heardSmall": {
         "type": "uint32",
         "id": 2
        },
        "heardLarge": {
         "type": "uint32",
         "id": 3
        },
        "answeredSmall": {
         "type": "uint32",
         "id": 4
        },
        "answeredLarge": {
         "type": "uint32",
         "id": 5
        },
        "roundTripUs": {
         "type": "uint32",
         "id": 6
        },
        "tcp": {
         "type": "bool",
         "id": 7
        },
        "tcpError": {
         "type": "string",
         "id": 8
        },
        "heardOnAlternate": {
         "type": "uint32",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ManagerProbe": {
       "fields": {
        "address": {
         "type": "string",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        }
       }
      },
      "Engines": {
       "methods": {
        "DialNode": {
         "requestType": "DialNodeRequest",
         "requestStream": true,
         "responseType": "DialNodeResponse",
         "responseStream": true
        },
        "RequestTunnel": {
         "requestType": "RequestTunnelRequest",
         "responseType": "RequestTunnelResponse"
        },
        "ImportSwarmSecret": {
         "requestType": "ImportSwarmSecretRequest",
         "responseType": "ImportSwarmSecretResponse"
        }
       }
      },
      "Tunnels": {
       "methods": {
        "AttachTunnel": {
         "requestType": "AttachTunnelRequest",
         "requestStream": true,
         "responseType": "AttachTunnelResponse",
         "responseStream": true
        }
       }
      },
      "TunnelTarget": {
       "oneofs": {
        "_containerId": {
         "oneof": [
          "containerId"
         ]
        },
        "_port": {
         "oneof": [
          "port"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "containerId": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "port": {
         "type": "uint32",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "transfer": {
         "type": "TransferEnd",
         "id": 880
        }
       }
      },
      "TransferEnd": {
       "oneofs": {
        "_sentImageId": {
         "oneof": [
          "sentImageId"
         ]
        }
       },
       "fields": {
        "sentImageId": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "files": {
         "type": "FilesEnd",
         "id": 2
        }
       }
      },
      "FilesEnd": {
       "oneofs": {
        "_sentFilesId": {
         "oneof": [
          "sentFilesId"
         ]
        }
       },
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "sentFilesId": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "DialNodeRequest": {
       "fields": {
        "target": {
         "type": "TunnelTarget",
         "id": 1
        },
        "data": {
         "type": "bytes",
         "id": 2
        },
        "end": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "DialNodeResponse": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        },
        "end": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "RequestTunnelRequest": {
       "fields": {
        "tunnelId": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "TunnelTarget",
         "id": 2,
         "options": {}
        }
       }
      },
      "RequestTunnelResponse": {
       "fields": {}
      },
      "ImportSwarmSecretRequest": {
       "fields": {
        "spec": {
         "type": "SecretSpec",
         "id": 1,
         "options": {}
        },
        "managerNodeId": {
         "type": "string",
         "id": 2
        },
        "readerNodeId": {
         "type": "string",
         "id": 3
        }
       }
      },
      "ImportSwarmSecretResponse": {
       "fields": {}
      },
      "OpenTunnel": {
       "fields": {
        "tunnelId": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "TunnelTarget",
         "id": 2,
         "options": {}
        },
        "managerAddress": {
         "type": "string",
         "id": 3
        }
       }
      },
      "AttachTunnelRequest": {
       "oneofs": {
        "_tunnelId": {
         "oneof": [
          "tunnelId"
         ]
        }
       },
       "fields": {
        "tunnelId": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "data": {
         "type": "bytes",
         "id": 2
        },
        "end": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "AttachTunnelResponse": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        },
        "end": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "Images": {
       "methods": {
        "ResolveImage": {
         "requestType": "ResolveImageRequest",
         "responseType": "ResolveImageResponse"
        },
        "SetImageName": {
         "requestType": "SetImageNameRequest",
         "responseType": "SetImageNameResponse"
        },
        "RemoveImageName": {
         "requestType": "RemoveImageNameRequest",
         "responseType": "RemoveImageNameResponse"
        },
        "ListImageNames": {
         "requestType": "ListImageNamesRequest",
         "responseType": "ListImageNamesResponse"
        }
       }
      },
      "ImageCopies": {
       "methods": {
        "FetchImage": {
         "requestType": "FetchImageRequest",
         "responseType": "FetchImageResponse",
         "responseStream": true
        },
        "FetchFiles": {
         "requestType": "FetchFilesRequest",
         "responseType": "FetchFilesResponse"
        },
        "FetchAnonymousVolumes": {
         "requestType": "FetchAnonymousVolumesRequest",
         "responseType": "FetchAnonymousVolumesResponse"
        }
       }
      },
      "FetchFilesRequest": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "filesId": {
         "type": "string",
         "id": 2
        }
       }
      },
      "FetchFilesResponse": {
       "fields": {}
      },
      "FetchAnonymousVolumesRequest": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "volumes": {
         "rule": "repeated",
         "type": "VolumeToFill",
         "id": 2
        },
        "imageId": {
         "type": "string",
         "id": 3
        }
       }
      },
      "VolumeToFill": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "target": {
         "type": "string",
         "id": 2
        },
        "hidesImageFiles": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "FetchAnonymousVolumesResponse": {
       "fields": {}
      },
      "ResolveImageRequest": {
       "oneofs": {
        "_comparedDigest": {
         "oneof": [
          "comparedDigest"
         ]
        }
       },
       "fields": {
        "image": {
         "type": "string",
         "id": 1
        },
        "credentials": {
         "type": "RegistryCredentials",
         "id": 2
        },
        "serviceName": {
         "type": "string",
         "id": 3
        },
        "comparedDigest": {
         "type": "string",
         "id": 1240,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ResolveImageResponse": {
       "oneofs": {
        "_isSame": {
         "oneof": [
          "isSame"
         ]
        }
       },
       "fields": {
        "digest": {
         "type": "string",
         "id": 1
        },
        "platforms": {
         "rule": "repeated",
         "type": "Platform",
         "id": 2
        },
        "isSame": {
         "type": "bool",
         "id": 1240,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SetImageNameRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "imageId": {
         "type": "string",
         "id": 2
        },
        "inRegistry": {
         "type": "bool",
         "id": 3
        },
        "platforms": {
         "type": "ImagePlatforms",
         "id": 1260
        },
        "scope": {
         "type": "ImageNameScope",
         "id": 1261
        },
        "buildOrigin": {
         "type": "BuildOrigin",
         "id": 1520
        }
       }
      },
      "ImageNameScope": {
       "fields": {
        "stacks": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "byLimitedUser": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "SetImageNameResponse": {
       "fields": {}
      },
      "RemoveImageNameRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "staleNodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "scope": {
         "type": "ImageNameScope",
         "id": 1264
        }
       }
      },
      "RemoveImageNameResponse": {
       "fields": {}
      },
      "ListImageNamesRequest": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "ListImageNamesResponse": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "ImageName",
         "id": 1
        }
       }
      },
      "FetchImageRequest": {
       "oneofs": {
        "_image": {
         "oneof": [
          "image"
         ]
        },
        "_acceptsUnnamed": {
         "oneof": [
          "acceptsUnnamed"
         ]
        },
        "_pinnedId": {
         "oneof": [
          "pinnedId"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "image": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "acceptsUnnamed": {
         "type": "bool",
         "id": 440,
         "options": {
          "proto3_optional": true
         }
        },
        "pinnedId": {
         "type": "string",
         "id": 520,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "FetchImageResponse": {
       "oneofs": {
        "_imageId": {
         "oneof": [
          "imageId"
         ]
        }
       },
       "fields": {
        "copiedBytes": {
         "type": "uint64",
         "id": 1
        },
        "imageId": {
         "type": "string",
         "id": 440,
         "options": {
          "proto3_optional": true
         }
        },
        "transfer": {
         "type": "ImageTransfer",
         "id": 880
        }
       }
      },
      "Routing": {
       "fields": {
        "ports": {
         "rule": "repeated",
         "type": "RoutedPort",
         "id": 1
        },
        "proxy": {
         "type": "ProxyOptions",
         "id": 2
        },
        "routes": {
         "rule": "repeated",
         "type": "ServiceRoutes",
         "id": 3
        },
        "backends": {
         "rule": "repeated",
         "type": "ServiceBackends",
         "id": 4
        }
       }
      },
      "RoutingChange": {
       "fields": {
        "updatedPorts": {
         "rule": "repeated",
         "type": "RoutedPort",
         "id": 1
        },
        "removedPorts": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "runsProxy": {
         "type": "bool",
         "id": 3
        },
        "proxy": {
         "type": "ProxyOptions",
         "id": 4
        },
        "updatedRoutes": {
         "rule": "repeated",
         "type": "ServiceRoutes",
         "id": 5
        },
        "removedRoutes": {
         "rule": "repeated",
         "type": "string",
         "id": 6
        },
        "updatedBackends": {
         "rule": "repeated",
         "type": "ServiceBackends",
         "id": 7
        },
        "removedBackends": {
         "rule": "repeated",
         "type": "string",
         "id": 8
        }
       }
      },
      "RoutedPort": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "port": {
         "type": "uint32",
         "id": 2
        },
        "meshPort": {
         "type": "uint32",
         "id": 3
        },
        "onHost": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "ProxyOptions": {
       "oneofs": {
        "_acmeThumbprint": {
         "oneof": [
          "acmeThumbprint"
         ]
        },
        "_leaving": {
         "oneof": [
          "leaving"
         ]
        }
       },
       "fields": {
        "trustedProxies": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "accessLog": {
         "type": "bool",
         "id": 2
        },
        "acmeThumbprint": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "dashboard": {
         "type": "DashboardRoute",
         "id": 4
        },
        "proxyProtocolFrom": {
         "type": "AddressRanges",
         "id": 840
        },
        "leaving": {
         "type": "bool",
         "id": 841,
         "options": {
          "proto3_optional": true
         }
        },
        "maintenances": {
         "type": "ProxyMaintenances",
         "id": 1320
        }
       }
      },
      "ProxyMaintenances": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "ProxyMaintenance",
         "id": 1
        }
       }
      },
      "ProxyMaintenance": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "maintenance": {
         "type": "Maintenance",
         "id": 2,
         "options": {}
        }
       }
      },
      "DashboardRoute": {
       "fields": {
        "route": {
         "type": "Route",
         "id": 1,
         "options": {}
        },
        "backends": {
         "rule": "repeated",
         "type": "DashboardBackend",
         "id": 2
        },
        "rootsPem": {
         "type": "string",
         "id": 3
        }
       }
      },
      "DashboardBackend": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "address": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ServiceRoutes": {
       "oneofs": {
        "_maintenanceStack": {
         "oneof": [
          "maintenanceStack"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "serviceName": {
         "type": "string",
         "id": 2
        },
        "routes": {
         "rule": "repeated",
         "type": "Route",
         "id": 3
        },
        "maintenanceStack": {
         "type": "string",
         "id": 1320,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ServiceBackends": {
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "ports": {
         "rule": "repeated",
         "type": "uint32",
         "id": 2
        },
        "tasks": {
         "rule": "repeated",
         "type": "RoutedTask",
         "id": 3
        },
        "lostTasks": {
         "type": "LostTasks",
         "id": 870
        }
       }
      },
      "LostTasks": {
       "fields": {
        "tasks": {
         "rule": "repeated",
         "type": "RoutedTask",
         "id": 1
        }
       }
      },
      "RoutedTask": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "weight": {
         "type": "uint32",
         "id": 3
        },
        "meshPorts": {
         "rule": "repeated",
         "type": "uint32",
         "id": 4
        }
       }
      },
      "ProxyCredentialsChange": {
       "fields": {
        "updatedCertificates": {
         "rule": "repeated",
         "type": "HostCertificate",
         "id": 1
        },
        "removedHosts": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "updatedPasswordFiles": {
         "rule": "repeated",
         "type": "PasswordFile",
         "id": 3
        },
        "removedSecretIds": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "HostCertificate": {
       "fields": {
        "host": {
         "type": "string",
         "id": 1
        },
        "chainPem": {
         "type": "string",
         "id": 2
        },
        "keyPem": {
         "type": "string",
         "id": 3
        }
       }
      },
      "PasswordFile": {
       "fields": {
        "secretId": {
         "type": "string",
         "id": 1
        },
        "data": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ProxyAcknowledgement": {
       "oneofs": {
        "_maintenanceUnsaved": {
         "oneof": [
          "maintenanceUnsaved"
         ]
        }
       },
       "fields": {
        "version": {
         "type": "uint64",
         "id": 1
        },
        "drainingTaskIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "maintenanceUnsaved": {
         "type": "bool",
         "id": 1265,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Traffic": {
       "methods": {
        "WatchTraffic": {
         "requestType": "WatchTrafficRequest",
         "responseType": "WatchTrafficResponse",
         "responseStream": true
        },
        "ListFailedRequests": {
         "requestType": "ListFailedRequestsRequest",
         "responseType": "ListFailedRequestsResponse"
        }
       }
      },
      "WatchTrafficRequest": {
       "oneofs": {
        "_stack": {
         "oneof": [
          "stack"
         ]
        }
       },
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "stack": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "WatchTrafficResponse": {
       "oneofs": {
        "_continues": {
         "oneof": [
          "continues"
         ]
        }
       },
       "fields": {
        "atMs": {
         "type": "int64",
         "id": 1
        },
        "rows": {
         "rule": "repeated",
         "type": "TrafficRow",
         "id": 2
        },
        "continues": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "TrafficRow": {
       "oneofs": {
        "_spanMs": {
         "oneof": [
          "spanMs"
         ]
        },
        "_requestCount": {
         "oneof": [
          "requestCount"
         ]
        },
        "_clientErrorCount": {
         "oneof": [
          "clientErrorCount"
         ]
        },
        "_serverErrorCount": {
         "oneof": [
          "serverErrorCount"
         ]
        },
        "_medianMs": {
         "oneof": [
          "medianMs"
         ]
        },
        "_p95Ms": {
         "oneof": [
          "p95Ms"
         ]
        }
       },
       "fields": {
        "route": {
         "type": "string",
         "id": 1
        },
        "serviceId": {
         "type": "string",
         "id": 2
        },
        "serviceName": {
         "type": "string",
         "id": 3
        },
        "stack": {
         "type": "string",
         "id": 4
        },
        "spanMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "requestCount": {
         "type": "uint64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "clientErrorCount": {
         "type": "uint64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "serverErrorCount": {
         "type": "uint64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "medianMs": {
         "type": "uint32",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "p95Ms": {
         "type": "uint32",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListFailedRequestsRequest": {
       "oneofs": {
        "_stack": {
         "oneof": [
          "stack"
         ]
        },
        "_host": {
         "oneof": [
          "host"
         ]
        }
       },
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "stack": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "host": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListFailedRequestsResponse": {
       "fields": {
        "requests": {
         "rule": "repeated",
         "type": "FailedRequest",
         "id": 1
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "FailedRequest": {
       "oneofs": {
        "_revision": {
         "oneof": [
          "revision"
         ]
        }
       },
       "fields": {
        "atMs": {
         "type": "int64",
         "id": 1
        },
        "route": {
         "type": "string",
         "id": 2
        },
        "serviceId": {
         "type": "string",
         "id": 3
        },
        "serviceName": {
         "type": "string",
         "id": 4
        },
        "stack": {
         "type": "string",
         "id": 5
        },
        "method": {
         "type": "string",
         "id": 6
        },
        "path": {
         "type": "string",
         "id": 7
        },
        "status": {
         "type": "uint32",
         "id": 8
        },
        "count": {
         "type": "uint64",
         "id": 9
        },
        "taskId": {
         "type": "string",
         "id": 10
        },
        "taskName": {
         "type": "string",
         "id": 11
        },
        "revision": {
         "type": "uint64",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "TrafficReport": {
       "fields": {
        "spanMs": {
         "type": "int64",
         "id": 1
        },
        "samples": {
         "rule": "repeated",
         "type": "TrafficSample",
         "id": 2
        },
        "sequence": {
         "type": "uint32",
         "id": 1460
        }
       }
      },
      "TrafficSample": {
       "fields": {
        "route": {
         "type": "string",
         "id": 1
        },
        "serviceName": {
         "type": "string",
         "id": 2
        },
        "taskId": {
         "type": "string",
         "id": 3
        },
        "requestCount": {
         "type": "uint32",
         "id": 4
        },
        "clientErrorCount": {
         "type": "uint32",
         "id": 5
        },
        "serverErrorCount": {
         "type": "uint32",
         "id": 6
        },
        "timeCounts": {
         "rule": "repeated",
         "type": "uint32",
         "id": 7
        },
        "failures": {
         "rule": "repeated",
         "type": "FailureSample",
         "id": 8
        }
       }
      },
      "FailureSample": {
       "oneofs": {
        "_workedAgoMs": {
         "oneof": [
          "workedAgoMs"
         ]
        }
       },
       "fields": {
        "method": {
         "type": "string",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "status": {
         "type": "uint32",
         "id": 3
        },
        "count": {
         "type": "uint32",
         "id": 4
        },
        "workedAgoMs": {
         "type": "int64",
         "id": 1461,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Usage": {
       "methods": {
        "WatchUsage": {
         "requestType": "WatchUsageRequest",
         "responseType": "WatchUsageResponse",
         "responseStream": true
        }
       }
      },
      "UsageGrouping": {
       "values": {
        "USAGE_GROUPING_UNSPECIFIED": 0,
        "USAGE_GROUPING_SERVICE": 1,
        "USAGE_GROUPING_TASK": 2,
        "USAGE_GROUPING_NODE": 3
       }
      },
      "WatchUsageRequest": {
       "oneofs": {
        "_history": {
         "oneof": [
          "history"
         ]
        }
       },
       "fields": {
        "grouping": {
         "type": "UsageGrouping",
         "id": 1
        },
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "nodes": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "history": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "WatchUsageResponse": {
       "oneofs": {
        "_continues": {
         "oneof": [
          "continues"
         ]
        },
        "_past": {
         "oneof": [
          "past"
         ]
        }
       },
       "fields": {
        "atMs": {
         "type": "int64",
         "id": 1
        },
        "rows": {
         "rule": "repeated",
         "type": "UsageRow",
         "id": 2
        },
        "continues": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "past": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        }
       }
      },
      "UsageRow": {
       "oneofs": {
        "_nanoCpus": {
         "oneof": [
          "nanoCpus"
         ]
        },
        "_memoryBytes": {
         "oneof": [
          "memoryBytes"
         ]
        },
        "_memoryLimitBytes": {
         "oneof": [
          "memoryLimitBytes"
         ]
        },
        "_receivedBytesPerSecond": {
         "oneof": [
          "receivedBytesPerSecond"
         ]
        },
        "_sentBytesPerSecond": {
         "oneof": [
          "sentBytesPerSecond"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "serviceId": {
         "type": "string",
         "id": 3
        },
        "nodeId": {
         "type": "string",
         "id": 4
        },
        "taskCount": {
         "type": "uint32",
         "id": 5
        },
        "nanoCpus": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "memoryBytes": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "memoryLimitBytes": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "receivedBytesPerSecond": {
         "type": "int64",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "sentBytesPerSecond": {
         "type": "int64",
         "id": 10,
         "options": {
          "proto3_optional": true
         }
        },
        "machine": {
         "type": "MachineUsage",
         "id": 640
        }
       }
      },
      "MachineUsage": {
       "fields": {
        "nanoCpus": {
         "type": "int64",
         "id": 1
        },
        "totalNanoCpus": {
         "type": "int64",
         "id": 2
        },
        "memoryBytes": {
         "type": "int64",
         "id": 3
        },
        "totalMemoryBytes": {
         "type": "int64",
         "id": 4
        },
        "diskBytes": {
         "type": "int64",
         "id": 5
        },
        "totalDiskBytes": {
         "type": "int64",
         "id": 6
        }
       }
      },
      "DockerApi": {
       "methods": {
        "DialDockerApi": {
         "requestType": "DialDockerApiRequest",
         "requestStream": true,
         "responseType": "DialDockerApiResponse",
         "responseStream": true
        }
       }
      },
      "TaskApi": {
       "methods": {
        "DialTaskApi": {
         "requestType": "DialTaskApiRequest",
         "requestStream": true,
         "responseType": "DialTaskApiResponse",
         "responseStream": true
        }
       }
      },
      "DialDockerApiRequest": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        },
        "end": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "DialDockerApiResponse": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        },
        "end": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "DialTaskApiRequest": {
       "oneofs": {
        "_taskId": {
         "oneof": [
          "taskId"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        },
        "data": {
         "type": "bytes",
         "id": 2
        },
        "end": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "DialTaskApiResponse": {
       "fields": {
        "data": {
         "type": "bytes",
         "id": 1
        },
        "end": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "Health": {
       "methods": {
        "Check": {
         "requestType": "CheckRequest",
         "responseType": "CheckResponse"
        }
       }
      },
      "CheckRequest": {
       "fields": {
        "service": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ServingStatus": {
       "values": {
        "SERVING_STATUS_UNSPECIFIED": 0,
        "SERVING_STATUS_SERVING": 1,
        "SERVING_STATUS_NOT_SERVING": 2
       }
      },
      "CheckResponse": {
       "fields": {
        "status": {
         "type": "ServingStatus",
         "id": 1
        },
        "reason": {
         "type": "string",
         "id": 2
        }
       }
      },
      "TaskOutput": {
       "methods": {
        "WatchArchiveMode": {
         "requestType": "WatchArchiveModeRequest",
         "responseType": "WatchArchiveModeResponse",
         "responseStream": true
        },
        "GetOutputPosition": {
         "requestType": "GetOutputPositionRequest",
         "responseType": "GetOutputPositionResponse"
        },
        "AppendOutput": {
         "requestType": "AppendOutputRequest",
         "responseType": "AppendOutputResponse"
        }
       }
      },
      "OutputCopies": {
       "methods": {
        "WatchOutputs": {
         "requestType": "WatchOutputsRequest",
         "responseType": "WatchOutputsResponse",
         "responseStream": true
        },
        "GetOutput": {
         "requestType": "GetOutputRequest",
         "responseType": "GetOutputResponse"
        },
        "WatchSeriesEntries": {
         "requestType": "WatchSeriesEntriesRequest",
         "responseType": "WatchSeriesEntriesResponse",
         "responseStream": true
        }
       }
      },
      "OutputLine": {
       "fields": {
        "positionMs": {
         "type": "int64",
         "id": 1
        },
        "positionCount": {
         "type": "uint32",
         "id": 2
        },
        "timestampMs": {
         "type": "int64",
         "id": 3
        },
        "stream": {
         "type": "LogStream",
         "id": 4
        },
        "data": {
         "type": "bytes",
         "id": 5
        },
        "details": {
         "type": "string",
         "id": 6
        }
       }
      },
      "WatchArchiveModeRequest": {
       "fields": {}
      },
      "WatchArchiveModeResponse": {
       "fields": {
        "keepsFullLogs": {
         "type": "bool",
         "id": 1
        }
       }
      },
      "GetOutputPositionRequest": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "GetOutputPositionResponse": {
       "fields": {
        "positionMs": {
         "type": "int64",
         "id": 1
        }
       }
      },
      "AppendOutputRequest": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "lines": {
         "rule": "repeated",
         "type": "OutputLine",
         "id": 2
        },
        "isLast": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "AppendOutputResponse": {
       "fields": {}
      },
      "WatchOutputsRequest": {
       "fields": {}
      },
      "StoredOutput": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "atMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "WatchOutputsResponse": {
       "fields": {
        "outputs": {
         "rule": "repeated",
         "type": "StoredOutput",
         "id": 1
        }
       }
      },
      "GetOutputRequest": {
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "GetOutputResponse": {
       "fields": {
        "taskName": {
         "type": "string",
         "id": 1
        },
        "serviceId": {
         "type": "string",
         "id": 2
        },
        "serviceName": {
         "type": "string",
         "id": 3
        },
        "nodeId": {
         "type": "string",
         "id": 4
        },
        "stack": {
         "type": "string",
         "id": 5
        },
        "lines": {
         "rule": "repeated",
         "type": "OutputLine",
         "id": 6
        }
       }
      },
      "WatchSeriesEntriesRequest": {
       "fields": {
        "span": {
         "type": "SeriesSpan",
         "id": 1
        },
        "afterPosition": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "WatchSeriesEntriesResponse": {
       "fields": {
        "position": {
         "type": "int64",
         "id": 1
        },
        "atMs": {
         "type": "int64",
         "id": 2
        },
        "data": {
         "type": "bytes",
         "id": 3
        }
       }
      },
      "Logs": {
       "methods": {
        "SubscribeLogs": {
         "requestType": "SubscribeLogsRequest",
         "responseType": "SubscribeLogsResponse",
         "responseStream": true
        }
       }
      },
      "LogBroker": {
       "methods": {
        "ListenSubscriptions": {
         "requestType": "ListenSubscriptionsRequest",
         "responseType": "ListenSubscriptionsResponse",
         "responseStream": true
        },
        "PublishLogs": {
         "requestType": "PublishLogsRequest",
         "requestStream": true,
         "responseType": "PublishLogsResponse"
        }
       }
      },
      "LogStream": {
       "values": {
        "LOG_STREAM_UNSPECIFIED": 0,
        "LOG_STREAM_STDOUT": 1,
        "LOG_STREAM_STDERR": 2
       }
      },
      "SubscribeLogsRequest": {
       "oneofs": {
        "_tail": {
         "oneof": [
          "tail"
         ]
        },
        "_sinceAtMs": {
         "oneof": [
          "sinceAtMs"
         ]
        },
        "_details": {
         "oneof": [
          "details"
         ]
        },
        "_skipUnstarted": {
         "oneof": [
          "skipUnstarted"
         ]
        },
        "_skipReplaced": {
         "oneof": [
          "skipReplaced"
         ]
        }
       },
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "tasks": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "follow": {
         "type": "bool",
         "id": 3
        },
        "tail": {
         "type": "uint32",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "details": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "skipUnstarted": {
         "type": "bool",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "skipReplaced": {
         "type": "bool",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LogLine": {
       "oneofs": {
        "_details": {
         "oneof": [
          "details"
         ]
        },
        "_taskName": {
         "oneof": [
          "taskName"
         ]
        },
        "_stack": {
         "oneof": [
          "stack"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "taskId": {
         "type": "string",
         "id": 2
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "timestampMs": {
         "type": "int64",
         "id": 4
        },
        "stream": {
         "type": "LogStream",
         "id": 5
        },
        "data": {
         "type": "bytes",
         "id": 6
        },
        "details": {
         "type": "string",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "taskName": {
         "type": "string",
         "id": 260,
         "options": {
          "proto3_optional": true
         }
        },
        "stack": {
         "type": "string",
         "id": 261,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SubscribeLogsResponse": {
       "fields": {
        "lines": {
         "rule": "repeated",
         "type": "LogLine",
         "id": 1
        },
        "warning": {
         "type": "string",
         "id": 2
        }
       }
      },
      "ListenSubscriptionsRequest": {
       "fields": {}
      },
      "ListenSubscriptionsResponse": {
       "oneofs": {
        "kind": {
         "oneof": [
          "subscription",
          "closed"
         ]
        }
       },
       "fields": {
        "subscription": {
         "type": "LogSubscription",
         "id": 1
        },
        "closed": {
         "type": "LogSubscriptionClosed",
         "id": 2
        }
       }
      },
      "LogSubscription": {
       "fields": {
        "subscriptionId": {
         "type": "string",
         "id": 1
        },
        "follow": {
         "type": "bool",
         "id": 2
        },
        "tasks": {
         "rule": "repeated",
         "type": "LogTask",
         "id": 3
        }
       }
      },
      "LogTask": {
       "oneofs": {
        "_tail": {
         "oneof": [
          "tail"
         ]
        },
        "_sinceAtMs": {
         "oneof": [
          "sinceAtMs"
         ]
        },
        "_details": {
         "oneof": [
          "details"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "tail": {
         "type": "uint32",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "skippedLines": {
         "type": "uint32",
         "id": 4
        },
        "details": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LogSubscriptionClosed": {
       "fields": {
        "subscriptionId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "PublishLogsRequest": {
       "oneofs": {
        "kind": {
         "oneof": [
          "begin",
          "batch"
         ]
        }
       },
       "fields": {
        "begin": {
         "type": "LogPublicationBegin",
         "id": 1
        },
        "batch": {
         "type": "LogBatch",
         "id": 2
        }
       }
      },
      "LogPublicationBegin": {
       "fields": {
        "subscriptionId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "LogBatch": {
       "fields": {
        "lines": {
         "rule": "repeated",
         "type": "PublishedLine",
         "id": 1
        },
        "finishedTaskIds": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "missingContainers": {
         "type": "MissingContainers",
         "id": 740
        }
       }
      },
      "MissingContainers": {
       "fields": {
        "taskIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "PublishedLine": {
       "oneofs": {
        "_details": {
         "oneof": [
          "details"
         ]
        }
       },
       "fields": {
        "taskId": {
         "type": "string",
         "id": 1
        },
        "timestampMs": {
         "type": "int64",
         "id": 2
        },
        "stream": {
         "type": "LogStream",
         "id": 3
        },
        "data": {
         "type": "bytes",
         "id": 4
        },
        "details": {
         "type": "string",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "PublishLogsResponse": {
       "fields": {}
      },
      "Series": {
       "methods": {
        "GetSeries": {
         "requestType": "GetSeriesRequest",
         "responseType": "GetSeriesResponse"
        }
       }
      },
      "SeriesSpan": {
       "values": {
        "SERIES_SPAN_UNSPECIFIED": 0,
        "SERIES_SPAN_HOUR": 1,
        "SERIES_SPAN_DAY": 2,
        "SERIES_SPAN_WEEK": 3
       }
      },
      "SeriesKind": {
       "values": {
        "SERIES_KIND_UNSPECIFIED": 0,
        "SERIES_KIND_STACK_TRAFFIC": 1,
        "SERIES_KIND_SERVICE_TRAFFIC": 2,
        "SERIES_KIND_SERVICE_USAGE": 3,
        "SERIES_KIND_NODE_USAGE": 4
       }
      },
      "SeriesSubject": {
       "fields": {
        "kind": {
         "type": "SeriesKind",
         "id": 1
        },
        "id": {
         "type": "string",
         "id": 2
        }
       }
      },
      "GetSeriesRequest": {
       "fields": {
        "span": {
         "type": "SeriesSpan",
         "id": 1
        },
        "subjects": {
         "rule": "repeated",
         "type": "SeriesSubject",
         "id": 2
        },
        "afterAtMs": {
         "type": "int64",
         "id": 3
        }
       }
      },
      "GetSeriesResponse": {
       "fields": {
        "series": {
         "rule": "repeated",
         "type": "SeriesPoints",
         "id": 1
        },
        "stepMs": {
         "type": "int64",
         "id": 2
        },
        "startAtMs": {
         "type": "int64",
         "id": 3
        },
        "endAtMs": {
         "type": "int64",
         "id": 4
        },
        "warning": {
         "type": "string",
         "id": 5
        }
       }
      },
      "SeriesPoints": {
       "fields": {
        "points": {
         "rule": "repeated",
         "type": "SeriesPoint",
         "id": 1
        }
       }
      },
      "SeriesPoint": {
       "oneofs": {
        "_partial": {
         "oneof": [
          "partial"
         ]
        }
       },
       "fields": {
        "atMs": {
         "type": "int64",
         "id": 1
        },
        "usage": {
         "type": "UsageRow",
         "id": 2
        },
        "traffic": {
         "type": "SeriesTraffic",
         "id": 3
        },
        "partial": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SeriesTraffic": {
       "oneofs": {
        "_medianMs": {
         "oneof": [
          "medianMs"
         ]
        },
        "_p95Ms": {
         "oneof": [
          "p95Ms"
         ]
        }
       },
       "fields": {
        "requestsPerSecond": {
         "type": "double",
         "id": 1
        },
        "clientErrorsPerSecond": {
         "type": "double",
         "id": 2
        },
        "serverErrorsPerSecond": {
         "type": "double",
         "id": 3
        },
        "medianMs": {
         "type": "double",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "p95Ms": {
         "type": "double",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LocalNode": {
       "methods": {
        "Init": {
         "requestType": "InitRequest",
         "responseType": "InitResponse"
        },
        "Join": {
         "requestType": "JoinRequest",
         "responseType": "JoinResponse"
        },
        "Leave": {
         "requestType": "LeaveRequest",
         "responseType": "LeaveResponse"
        },
        "Rejoin": {
         "requestType": "RejoinRequest",
         "responseType": "RejoinResponse"
        },
        "SetAddress": {
         "requestType": "SetAddressRequest",
         "responseType": "SetAddressResponse"
        },
        "GetLocalStatus": {
         "requestType": "GetLocalStatusRequest",
         "responseType": "GetLocalStatusResponse"
        },
        "StartManager": {
         "requestType": "StartManagerRequest",
         "responseType": "StartManagerResponse"
        },
        "Unlock": {
         "requestType": "UnlockRequest",
         "responseType": "UnlockResponse"
        },
        "GetNodeKey": {
         "requestType": "GetNodeKeyRequest",
         "responseType": "GetNodeKeyResponse"
        }
       }
      },
      "InitRequest": {
       "oneofs": {
        "_reservedRange": {
         "oneof": [
          "reservedRange"
         ]
        }
       },
       "fields": {
        "advertiseAddress": {
         "type": "string",
         "id": 1
        },
        "listenAddress": {
         "type": "string",
         "id": 2
        },
        "addressPools": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "subnetPrefixLength": {
         "type": "uint32",
         "id": 4
        },
        "reservedRange": {
         "type": "string",
         "id": 420,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "InitResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "advertiseAddress": {
         "type": "string",
         "id": 3
        },
        "workerJoinToken": {
         "type": "string",
         "id": 4
        },
        "managerJoinToken": {
         "type": "string",
         "id": 5
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 680
        }
       }
      },
      "JoinRequest": {
       "oneofs": {
        "_paused": {
         "oneof": [
          "paused"
         ]
        }
       },
       "fields": {
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "token": {
         "type": "string",
         "id": 2
        },
        "advertiseAddress": {
         "type": "string",
         "id": 3
        },
        "listenAddress": {
         "type": "string",
         "id": 4
        },
        "paused": {
         "type": "bool",
         "id": 940,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "JoinResponse": {
       "oneofs": {
        "_managerFailed": {
         "oneof": [
          "managerFailed"
         ]
        }
       },
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "role": {
         "type": "NodeRole",
         "id": 3
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        },
        "managerFailed": {
         "type": "bool",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LeaveRequest": {
       "fields": {
        "force": {
         "type": "bool",
         "id": 1
        }
       }
      },
      "LeaveResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "role": {
         "type": "NodeRole",
         "id": 3
        }
       }
      },
      "RejoinRequest": {
       "fields": {
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "RejoinResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "clusterId": {
         "type": "string",
         "id": 2
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "GetLocalStatusRequest": {
       "oneofs": {
        "_checkMachine": {
         "oneof": [
          "checkMachine"
         ]
        }
       },
       "fields": {
        "checkMachine": {
         "type": "bool",
         "id": 400,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "SetAddressRequest": {
       "fields": {
        "address": {
         "type": "string",
         "id": 1
        }
       }
      },
      "SetAddressResponse": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "role": {
         "type": "NodeRole",
         "id": 2
        },
        "advertiseAddress": {
         "type": "string",
         "id": 3
        },
        "translated": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "GetLocalStatusResponse": {
       "oneofs": {
        "_role": {
         "oneof": [
          "role"
         ]
        },
        "_managerAddress": {
         "oneof": [
          "managerAddress"
         ]
        },
        "_locked": {
         "oneof": [
          "locked"
         ]
        },
        "_machineProblems": {
         "oneof": [
          "machineProblems"
         ]
        },
        "_encryptionProblem": {
         "oneof": [
          "encryptionProblem"
         ]
        },
        "_unusedState": {
         "oneof": [
          "unusedState"
         ]
        }
       },
       "fields": {
        "process": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "clusterId": {
         "type": "string",
         "id": 3
        },
        "version": {
         "type": "string",
         "id": 4
        },
        "role": {
         "type": "NodeRole",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "managerAddress": {
         "type": "string",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "locked": {
         "type": "bool",
         "id": 180,
         "options": {
          "proto3_optional": true
         }
        },
        "machineProblems": {
         "type": "string",
         "id": 400,
         "options": {
          "proto3_optional": true
         }
        },
        "encryptionProblem": {
         "type": "string",
         "id": 900,
         "options": {
          "proto3_optional": true
         }
        },
        "unusedState": {
         "type": "string",
         "id": 1500,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "StartManagerRequest": {
       "fields": {}
      },
      "StartManagerResponse": {
       "fields": {}
      },
      "Notifications": {
       "methods": {
        "AddReceiver": {
         "requestType": "AddReceiverRequest",
         "responseType": "AddReceiverResponse"
        },
        "ListReceivers": {
         "requestType": "ListReceiversRequest",
         "responseType": "ListReceiversResponse"
        },
        "RemoveReceiver": {
         "requestType": "RemoveReceiverRequest",
         "responseType": "RemoveReceiverResponse"
        },
        "TestReceiver": {
         "requestType": "TestReceiverRequest",
         "responseType": "TestReceiverResponse"
        }
       }
      },
      "AddReceiverRequest": {
       "oneofs": {
        "_delayMs": {
         "oneof": [
          "delayMs"
         ]
        },
        "_intervalMs": {
         "oneof": [
          "intervalMs"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "url": {
         "type": "string",
         "id": 2
        },
        "format": {
         "type": "ReceiverFormat",
         "id": 3
        },
        "delayMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "intervalMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "AddReceiverResponse": {
       "fields": {}
      },
      "ListReceiversRequest": {
       "fields": {}
      },
      "ListReceiversResponse": {
       "fields": {
        "receivers": {
         "rule": "repeated",
         "type": "ReceiverStatus",
         "id": 1
        }
       }
      },
      "RemoveReceiverRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveReceiverResponse": {
       "fields": {}
      },
      "TestReceiverRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "TestReceiverResponse": {
       "oneofs": {
        "_remedy": {
         "oneof": [
          "remedy"
         ]
        }
       },
       "fields": {
        "error": {
         "type": "string",
         "id": 1
        },
        "remedy": {
         "type": "string",
         "id": 860,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ReceiverFormat": {
       "values": {
        "RECEIVER_FORMAT_UNSPECIFIED": 0,
        "RECEIVER_FORMAT_JSON": 1,
        "RECEIVER_FORMAT_SLACK": 2,
        "RECEIVER_FORMAT_DISCORD": 3,
        "RECEIVER_FORMAT_NTFY": 4,
        "RECEIVER_FORMAT_HEARTBEAT": 5
       }
      },
      "ReceiverStatus": {
       "oneofs": {
        "_delayMs": {
         "oneof": [
          "delayMs"
         ]
        },
        "_intervalMs": {
         "oneof": [
          "intervalMs"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "origin": {
         "type": "string",
         "id": 2
        },
        "format": {
         "type": "ReceiverFormat",
         "id": 3
        },
        "delayMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "intervalMs": {
         "type": "int64",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "lastAttempt": {
         "type": "DeliveryAttempt",
         "id": 6
        },
        "waitingCount": {
         "type": "uint32",
         "id": 7
        },
        "droppedCount": {
         "type": "uint32",
         "id": 8
        }
       }
      },
      "DeliveryAttempt": {
       "oneofs": {
        "_failureCount": {
         "oneof": [
          "failureCount"
         ]
        }
       },
       "fields": {
        "atMs": {
         "type": "int64",
         "id": 1
        },
        "error": {
         "type": "string",
         "id": 2
        },
        "failureCount": {
         "type": "uint32",
         "id": 750,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Receiver": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "url": {
         "type": "string",
         "id": 3
        },
        "format": {
         "type": "ReceiverFormat",
         "id": 4
        },
        "periodMs": {
         "type": "int64",
         "id": 5
        },
        "reported": {
         "rule": "repeated",
         "type": "ReportedProblem",
         "id": 6
        },
        "ended": {
         "rule": "repeated",
         "type": "EndedProblem",
         "id": 7
        },
        "outbox": {
         "rule": "repeated",
         "type": "Notification",
         "id": 8
        },
        "lastAttempt": {
         "type": "DeliveryAttempt",
         "id": 9
        },
        "droppedCount": {
         "type": "uint32",
         "id": 10
        }
       }
      },
      "ReportedProblem": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "title": {
         "type": "string",
         "id": 2
        },
        "causeId": {
         "type": "string",
         "id": 3
        },
        "reportedAtMs": {
         "type": "int64",
         "id": 4
        },
        "isFlapping": {
         "type": "bool",
         "id": 5
        }
       }
      },
      "EndedProblem": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "endedAtMs": {
         "type": "int64",
         "id": 2
        }
       }
      },
      "Notification": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "createdAtMs": {
         "type": "int64",
         "id": 2
        },
        "problems": {
         "rule": "repeated",
         "type": "Problem",
         "id": 3
        },
        "problemCount": {
         "type": "uint32",
         "id": 4
        },
        "resolved": {
         "rule": "repeated",
         "type": "ReportedProblem",
         "id": 5
        },
        "resolvedCount": {
         "type": "uint32",
         "id": 6
        },
        "failureCount": {
         "type": "uint32",
         "id": 7
        }
       }
      },
      "Problems": {
       "methods": {
        "ListProblems": {
         "requestType": "ListProblemsRequest",
         "responseType": "ListProblemsResponse"
        }
       }
      },
      "ListProblemsRequest": {
       "oneofs": {
        "_newerKinds": {
         "oneof": [
          "newerKinds"
         ]
        }
       },
       "fields": {
        "newerKinds": {
         "type": "bool",
         "id": 750,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListProblemsResponse": {
       "oneofs": {
        "_unscheduledVolumeCount": {
         "oneof": [
          "unscheduledVolumeCount"
         ]
        }
       },
       "fields": {
        "problems": {
         "rule": "repeated",
         "type": "Problem",
         "id": 1
        },
        "activities": {
         "type": "Activities",
         "id": 2
        },
        "unscheduledVolumeCount": {
         "type": "uint32",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "maintenances": {
         "type": "MaintenanceSummaries",
         "id": 1320
        }
       }
      },
      "MaintenanceSummaries": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "MaintenanceSummary",
         "id": 1
        }
       }
      },
      "MaintenanceSummary": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 2
        },
        "allowedAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "Activities": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "Activity",
         "id": 1
        }
       }
      },
      "Activity": {
       "fields": {
        "subject": {
         "type": "ProblemSubject",
         "id": 1
        },
        "subjectId": {
         "type": "string",
         "id": 2
        },
        "stack": {
         "type": "string",
         "id": 3
        },
        "title": {
         "type": "string",
         "id": 4
        },
        "reason": {
         "type": "string",
         "id": 5
        },
        "sinceAtMs": {
         "type": "int64",
         "id": 6
        }
       }
      },
      "ProblemKind": {
       "values": {
        "PROBLEM_KIND_UNSPECIFIED": 0,
        "PROBLEM_KIND_NO_LEADER": 1,
        "PROBLEM_KIND_QUORUM": 2,
        "PROBLEM_KIND_NODE_DOWN": 3,
        "PROBLEM_KIND_NODE_FAULT": 4,
        "PROBLEM_KIND_DISK": 5,
        "PROBLEM_KIND_PROXY": 6,
        "PROBLEM_KIND_REPLICAS": 7,
        "PROBLEM_KIND_VOLUME_WAIT": 8,
        "PROBLEM_KIND_UPDATE": 9,
        "PROBLEM_KIND_JOB": 10,
        "PROBLEM_KIND_BACKUP": 11,
        "PROBLEM_KIND_CERTIFICATE": 12,
        "PROBLEM_KIND_RECEIVER": 13,
        "PROBLEM_KIND_ROUTE": 14
       }
      },
      "ProblemSeverity": {
       "values": {
        "PROBLEM_SEVERITY_UNSPECIFIED": 0,
        "PROBLEM_SEVERITY_ERROR": 1,
        "PROBLEM_SEVERITY_WARNING": 2
       }
      },
      "ProblemSubject": {
       "values": {
        "PROBLEM_SUBJECT_UNSPECIFIED": 0,
        "PROBLEM_SUBJECT_CLUSTER": 1,
        "PROBLEM_SUBJECT_NODE": 2,
        "PROBLEM_SUBJECT_SERVICE": 3,
        "PROBLEM_SUBJECT_STACK": 4,
        "PROBLEM_SUBJECT_VOLUME": 5,
        "PROBLEM_SUBJECT_ROUTE": 6
       }
      },
      "Problem": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "kind": {
         "type": "ProblemKind",
         "id": 2
        },
        "severity": {
         "type": "ProblemSeverity",
         "id": 3
        },
        "subject": {
         "type": "ProblemSubject",
         "id": 4
        },
        "subjectId": {
         "type": "string",
         "id": 5
        },
        "stack": {
         "type": "string",
         "id": 6
        },
        "title": {
         "type": "string",
         "id": 7
        },
        "reason": {
         "type": "string",
         "id": 8
        },
        "command": {
         "type": "string",
         "id": 9
        },
        "causeId": {
         "type": "string",
         "id": 10
        },
        "quoted": {
         "type": "QuotedOutput",
         "id": 1530
        }
       }
      },
      "Proxy": {
       "methods": {
        "UpdateProxy": {
         "requestType": "UpdateProxyRequest",
         "responseType": "UpdateProxyResponse"
        },
        "GetProxy": {
         "requestType": "GetProxyRequest",
         "responseType": "GetProxyResponse"
        },
        "ListRoutes": {
         "requestType": "ListRoutesRequest",
         "responseType": "ListRoutesResponse"
        },
        "RetryCertificate": {
         "requestType": "RetryCertificateRequest",
         "responseType": "RetryCertificateResponse"
        }
       }
      },
      "RetryCertificateRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RetryCertificateResponse": {
       "fields": {
        "wasOrdering": {
         "type": "bool",
         "id": 1
        }
       }
      },
      "UpdateProxyRequest": {
       "fields": {
        "settings": {
         "type": "ProxySettings",
         "id": 1,
         "options": {}
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "UpdateProxyResponse": {
       "fields": {
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "GetProxyRequest": {
       "fields": {}
      },
      "GetProxyResponse": {
       "fields": {
        "settings": {
         "type": "ProxySettings",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "nodes": {
         "rule": "repeated",
         "type": "ProxyNode",
         "id": 3
        },
        "internalCa": {
         "type": "string",
         "id": 4
        }
       }
      },
      "ProxyNode": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "hostname": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "problem": {
         "type": "string",
         "id": 4
        },
        "starting": {
         "type": "bool",
         "id": 5
        }
       }
      },
      "ListRoutesRequest": {
       "fields": {}
      },
      "ListRoutesResponse": {
       "fields": {
        "routes": {
         "rule": "repeated",
         "type": "RouteStatus",
         "id": 1
        },
        "proxyEnabled": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "RouteStatus": {
       "oneofs": {
        "_maintenance": {
         "oneof": [
          "maintenance"
         ]
        }
       },
       "fields": {
        "route": {
         "type": "Route",
         "id": 1,
         "options": {}
        },
        "serviceId": {
         "type": "string",
         "id": 2
        },
        "serviceName": {
         "type": "string",
         "id": 3
        },
        "stack": {
         "type": "string",
         "id": 4
        },
        "healthyBackends": {
         "type": "uint32",
         "id": 5
        },
        "desiredBackends": {
         "type": "uint32",
         "id": 6
        },
        "certificate": {
         "type": "CertificateStatus",
         "id": 7,
         "options": {}
        },
        "maintenance": {
         "type": "bool",
         "id": 1320,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "CertificateState": {
       "values": {
        "CERTIFICATE_STATE_UNSPECIFIED": 0,
        "CERTIFICATE_STATE_NONE": 1,
        "CERTIFICATE_STATE_PENDING": 2,
        "CERTIFICATE_STATE_VALID": 3,
        "CERTIFICATE_STATE_EXPIRED": 4
       }
      },
      "CertificateStatus": {
       "oneofs": {
        "_expiresAtMs": {
         "oneof": [
          "expiresAtMs"
         ]
        },
        "_retryAtMs": {
         "oneof": [
          "retryAtMs"
         ]
        }
       },
       "fields": {
        "state": {
         "type": "CertificateState",
         "id": 1
        },
        "expiresAtMs": {
         "type": "int64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "error": {
         "type": "string",
         "id": 3
        },
        "retryAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "Raft": {
       "methods": {
        "Deliver": {
         "requestType": "DeliverRequest",
         "requestStream": true,
         "responseType": "DeliverResponse"
        },
        "SendSnapshot": {
         "requestType": "SendSnapshotRequest",
         "requestStream": true,
         "responseType": "SendSnapshotResponse"
        }
       }
      },
      "RaftMembership": {
       "methods": {
        "JoinRaft": {
         "requestType": "JoinRaftRequest",
         "responseType": "JoinRaftResponse"
        }
       }
      },
      "EntryKind": {
       "values": {
        "ENTRY_KIND_UNSPECIFIED": 0,
        "ENTRY_KIND_NORMAL": 1,
        "ENTRY_KIND_CONF_CHANGE": 2,
        "ENTRY_KIND_EMPTY": 3
       }
      },
      "RaftEntry": {
       "fields": {
        "term": {
         "type": "uint64",
         "id": 1
        },
        "index": {
         "type": "uint64",
         "id": 2
        },
        "kind": {
         "type": "EntryKind",
         "id": 3
        },
        "data": {
         "type": "bytes",
         "id": 4
        }
       }
      },
      "RaftConfState": {
       "fields": {
        "voters": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "learners": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "RaftSnapshotMeta": {
       "fields": {
        "index": {
         "type": "uint64",
         "id": 1
        },
        "term": {
         "type": "uint64",
         "id": 2
        },
        "confState": {
         "type": "RaftConfState",
         "id": 3,
         "options": {}
        }
       }
      },
      "RaftAppend": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "prevIndex": {
         "type": "uint64",
         "id": 4
        },
        "prevTerm": {
         "type": "uint64",
         "id": 5
        },
        "commit": {
         "type": "uint64",
         "id": 6
        },
        "entries": {
         "rule": "repeated",
         "type": "RaftEntry",
         "id": 7
        }
       }
      },
      "RaftAppendResponse": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "index": {
         "type": "uint64",
         "id": 4
        },
        "rejected": {
         "type": "bool",
         "id": 5
        },
        "hintIndex": {
         "type": "uint64",
         "id": 6
        },
        "hintTerm": {
         "type": "uint64",
         "id": 7
        }
       }
      },
      "RaftHeartbeat": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "commit": {
         "type": "uint64",
         "id": 4
        },
        "readContext": {
         "type": "string",
         "id": 5
        }
       }
      },
      "RaftHeartbeatResponse": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "readContext": {
         "type": "string",
         "id": 4
        }
       }
      },
      "RaftVote": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "lastIndex": {
         "type": "uint64",
         "id": 4
        },
        "lastTerm": {
         "type": "uint64",
         "id": 5
        },
        "transfer": {
         "type": "bool",
         "id": 6
        }
       }
      },
      "RaftVoteResponse": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "rejected": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "RaftInstallSnapshot": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "snapshot": {
         "type": "RaftSnapshotMeta",
         "id": 4,
         "options": {}
        }
       }
      },
      "RaftTimeoutNow": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        }
       }
      },
      "RaftReadIndex": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "readContext": {
         "type": "string",
         "id": 4
        }
       }
      },
      "RaftReadIndexResponse": {
       "fields": {
        "from": {
         "type": "string",
         "id": 1
        },
        "to": {
         "type": "string",
         "id": 2
        },
        "term": {
         "type": "uint64",
         "id": 3
        },
        "readContext": {
         "type": "string",
         "id": 4
        },
        "index": {
         "type": "uint64",
         "id": 5
        }
       }
      },
      "RaftMessage": {
       "oneofs": {
        "kind": {
         "oneof": [
          "append",
          "appendResponse",
          "heartbeat",
          "heartbeatResponse",
          "vote",
          "preVote",
          "voteResponse",
          "preVoteResponse",
          "installSnapshot",
          "timeoutNow",
          "readIndex",
          "readIndexResponse"
         ]
        }
       },
       "fields": {
        "append": {
         "type": "RaftAppend",
         "id": 1
        },
        "appendResponse": {
         "type": "RaftAppendResponse",
         "id": 2
        },
        "heartbeat": {
         "type": "RaftHeartbeat",
         "id": 3
        },
        "heartbeatResponse": {
         "type": "RaftHeartbeatResponse",
         "id": 4
        },
        "vote": {
         "type": "RaftVote",
         "id": 5
        },
        "preVote": {
         "type": "RaftVote",
         "id": 6
        },
        "voteResponse": {
         "type": "RaftVoteResponse",
         "id": 7
        },
        "preVoteResponse": {
         "type": "RaftVoteResponse",
         "id": 8
        },
        "installSnapshot": {
         "type": "RaftInstallSnapshot",
         "id": 9
        },
        "timeoutNow": {
         "type": "RaftTimeoutNow",
         "id": 10
        },
        "readIndex": {
         "type": "RaftReadIndex",
         "id": 11
        },
        "readIndexResponse": {
         "type": "RaftReadIndexResponse",
         "id": 12
        }
       }
      },
      "DeliverRequest": {
       "fields": {
        "messages": {
         "rule": "repeated",
         "type": "RaftMessage",
         "id": 1
        },
        "senderAddress": {
         "type": "string",
         "id": 2
        }
       }
      },
      "DeliverResponse": {
       "fields": {}
      },
      "SnapshotHeader": {
       "fields": {
        "message": {
         "type": "RaftInstallSnapshot",
         "id": 1,
         "options": {}
        },
        "sizeBytes": {
         "type": "uint64",
         "id": 2
        },
        "digest": {
         "type": "bytes",
         "id": 3
        }
       }
      },
      "SendSnapshotRequest": {
       "fields": {
        "header": {
         "type": "SnapshotHeader",
         "id": 1
        },
        "data": {
         "type": "bytes",
         "id": 2
        }
       }
      },
      "SendSnapshotResponse": {
       "fields": {}
      },
      "RaftMember": {
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "address": {
         "type": "string",
         "id": 3
        },
        "featureLevel": {
         "type": "uint32",
         "id": 4
        }
       }
      },
      "JoinRaftRequest": {
       "fields": {
        "address": {
         "type": "string",
         "id": 1
        },
        "raftId": {
         "type": "string",
         "id": 2
        },
        "featureLevel": {
         "type": "uint32",
         "id": 3
        }
       }
      },
      "JoinRaftResponse": {
       "fields": {
        "raftId": {
         "type": "string",
         "id": 1
        },
        "members": {
         "rule": "repeated",
         "type": "RaftMember",
         "id": 2
        }
       }
      },
      "Stacks": {
       "methods": {
        "BeginDeploy": {
         "requestType": "BeginDeployRequest",
         "responseType": "BeginDeployResponse"
        },
        "SpreadFiles": {
         "requestType": "SpreadFilesRequest",
         "responseType": "SpreadFilesResponse"
        },
        "PrepareImage": {
         "requestType": "PrepareImageRequest",
         "responseType": "PrepareImageResponse"
        },
        "AdvanceDeploy": {
         "requestType": "AdvanceDeployRequest",
         "responseType": "AdvanceDeployResponse"
        },
        "RollBackStack": {
         "requestType": "RollBackStackRequest",
         "responseType": "RollBackStackResponse"
        },
        "ListRevisions": {
         "requestType": "ListRevisionsRequest",
         "responseType": "ListRevisionsResponse"
        },
        "GetRevisionChanges": {
         "requestType": "GetRevisionChangesRequest",
         "responseType": "GetRevisionChangesResponse"
        },
        "GetRevisionFile": {
         "requestType": "GetRevisionFileRequest",
         "responseType": "GetRevisionFileResponse"
        },
        "SetMaintenance": {
         "requestType": "SetMaintenanceRequest",
         "responseType": "SetMaintenanceResponse"
        },
        "GetMaintenance": {
         "requestType": "GetMaintenanceRequest",
         "responseType": "GetMaintenanceResponse"
        }
       }
      },
      "RevisionState": {
       "values": {
        "REVISION_STATE_UNSPECIFIED": 0,
        "REVISION_STATE_APPLYING": 1,
        "REVISION_STATE_CONVERGING": 2,
        "REVISION_STATE_SUCCEEDED": 3,
        "REVISION_STATE_FAILED": 4,
        "REVISION_STATE_SUPERSEDED": 5
       }
      },
      "RevisionCause": {
       "values": {
        "REVISION_CAUSE_UNSPECIFIED": 0,
        "REVISION_CAUSE_DEPLOY": 1,
        "REVISION_CAUSE_ROLLBACK": 2,
        "REVISION_CAUSE_FOUND": 3
       }
      },
      "StackRevision": {
       "oneofs": {
        "_restoredNumber": {
         "oneof": [
          "restoredNumber"
         ]
        },
        "_suspectTaskId": {
         "oneof": [
          "suspectTaskId"
         ]
        },
        "_incomplete": {
         "oneof": [
          "incomplete"
         ]
        }
       },
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "stack": {
         "type": "string",
         "id": 3
        },
        "number": {
         "type": "uint64",
         "id": 4
        },
        "cause": {
         "type": "RevisionCause",
         "id": 5
        },
        "user": {
         "type": "string",
         "id": 6
        },
        "state": {
         "type": "RevisionState",
         "id": 7
        },
        "error": {
         "type": "string",
         "id": 8
        },
        "restoredNumber": {
         "type": "uint64",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "rolledBack": {
         "type": "bool",
         "id": 10
        },
        "images": {
         "rule": "repeated",
         "type": "string",
         "id": 11
        },
        "fileIds": {
         "rule": "repeated",
         "type": "string",
         "id": 12
        },
        "completedServices": {
         "rule": "repeated",
         "type": "string",
         "id": 13
        },
        "content": {
         "type": "string",
         "id": 14
        },
        "watch": {
         "type": "DeployWatch",
         "id": 15
        },
        "suspectTaskId": {
         "type": "string",
         "id": 16,
         "options": {
          "proto3_optional": true
         }
        },
        "unpromoted": {
         "type": "Release",
         "id": 17
        },
        "scalings": {
         "type": "Scalings",
         "id": 18
        },
        "origin": {
         "type": "RevisionOrigin",
         "id": 19
        },
        "warnings": {
         "type": "WarningDigests",
         "id": 20
        },
        "incomplete": {
         "type": "bool",
         "id": 21,
         "options": {
          "proto3_optional": true
         }
        },
        "failedPaths": {
         "type": "FailedPaths",
         "id": 1420
        },
        "healthyBefore": {
         "type": "HealthyServices",
         "id": 22
        },
        "variables": {
         "type": "RevisionVariables",
         "id": 1600
        }
       }
      },
      "RevisionVariables": {
       "fields": {
        "withValue": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "withoutValue": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "HealthyServices": {
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "RevisionOrigin": {
       "oneofs": {
        "_message": {
         "oneof": [
          "message"
         ]
        },
        "_login": {
         "oneof": [
          "login"
         ]
        }
       },
       "fields": {
        "commit": {
         "type": "GitCommit",
         "id": 1
        },
        "message": {
         "type": "string",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "login": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GitCommit": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "subject": {
         "type": "string",
         "id": 2
        },
        "dirty": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "WarningDigests": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "Scalings": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "Scaling",
         "id": 1
        }
       }
      },
      "Scaling": {
       "fields": {
        "service": {
         "type": "string",
         "id": 1
        },
        "fromReplicas": {
         "type": "uint32",
         "id": 2
        },
        "toReplicas": {
         "type": "uint32",
         "id": 3
        }
       }
      },
      "DeployWatch": {
       "fields": {
        "token": {
         "type": "string",
         "id": 1
        },
        "leasedUntilMs": {
         "type": "int64",
         "id": 2
        },
        "rollbackOnFailure": {
         "type": "bool",
         "id": 3
        },
        "timeoutMs": {
         "type": "int64",
         "id": 4
        },
        "release": {
         "type": "Release",
         "id": 5
        }
       }
      },
      "Release": {
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "ReleasedService",
         "id": 1
        },
        "appliedAtMs": {
         "type": "int64",
         "id": 2
        },
        "awaitsClient": {
         "type": "bool",
         "id": 3
        },
        "prunes": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "ReleasedService": {
       "oneofs": {
        "_replicas": {
         "oneof": [
          "replicas"
         ]
        },
        "_unlisted": {
         "oneof": [
          "unlisted"
         ]
        },
        "_withoutRestartPolicy": {
         "oneof": [
          "withoutRestartPolicy"
         ]
        }
       },
       "fields": {
        "serviceId": {
         "type": "string",
         "id": 1
        },
        "name": {
         "type": "string",
         "id": 2
        },
        "version": {
         "type": "uint64",
         "id": 3
        },
        "specVersion": {
         "type": "uint64",
         "id": 4
        },
        "replicas": {
         "type": "uint32",
         "id": 5,
         "options": {
          "proto3_optional": true
         }
        },
        "unlisted": {
         "type": "bool",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "withoutRestartPolicy": {
         "type": "bool",
         "id": 1500,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "WrittenServices": {
       "fields": {
        "items": {
         "rule": "repeated",
         "type": "ReleasedService",
         "id": 1
        },
        "prunes": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "BeginDeployRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "token": {
         "type": "string",
         "id": 2
        },
        "rollbackOnFailure": {
         "type": "bool",
         "id": 3
        },
        "timeoutMs": {
         "type": "int64",
         "id": 4
        },
        "origin": {
         "type": "RevisionOrigin",
         "id": 5
        }
       }
      },
      "BeginDeployResponse": {
       "oneofs": {
        "_fallbackNumber": {
         "oneof": [
          "fallbackNumber"
         ]
        },
        "_migration": {
         "oneof": [
          "migration"
         ]
        },
        "_hasOrigin": {
         "oneof": [
          "hasOrigin"
         ]
        }
       },
       "fields": {
        "busyWith": {
         "type": "StackRevision",
         "id": 1
        },
        "fallbackNumber": {
         "type": "uint64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "migration": {
         "type": "string",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "hasOrigin": {
         "type": "bool",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "DeployStep": {
       "values": {
        "DEPLOY_STEP_UNSPECIFIED": 0,
        "DEPLOY_STEP_RENEW": 1,
        "DEPLOY_STEP_APPLIED": 2,
        "DEPLOY_STEP_UNCHANGED": 3,
        "DEPLOY_STEP_SUCCEEDED": 4,
        "DEPLOY_STEP_FAILED": 5,
        "DEPLOY_STEP_DETACHED": 6,
        "DEPLOY_STEP_SUPERSEDED": 7
       }
      },
      "AdvanceDeployRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "token": {
         "type": "string",
         "id": 2
        },
        "step": {
         "type": "DeployStep",
         "id": 3
        },
        "file": {
         "type": "string",
         "id": 4
        },
        "error": {
         "type": "string",
         "id": 5
        },
        "written": {
         "type": "WrittenServices",
         "id": 6
        },
        "warnings": {
         "type": "WarningDigests",
         "id": 7
        },
        "variables": {
         "type": "RevisionVariables",
         "id": 1600
        }
       }
      },
      "AdvanceDeployResponse": {
       "oneofs": {
        "_stillFails": {
         "oneof": [
          "stillFails"
         ]
        }
       },
       "fields": {
        "newest": {
         "type": "StackRevision",
         "id": 1
        },
        "stillFails": {
         "type": "bool",
         "id": 1560,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "RollBackStackRequest": {
       "oneofs": {
        "_toNumber": {
         "oneof": [
          "toNumber"
         ]
        },
        "_timeoutMs": {
         "oneof": [
          "timeoutMs"
         ]
        }
       },
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "toNumber": {
         "type": "uint64",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "timeoutMs": {
         "type": "int64",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        },
        "origin": {
         "type": "RevisionOrigin",
         "id": 4
        }
       }
      },
      "RollBackStackResponse": {
       "fields": {
        "revision": {
         "type": "StackRevision",
         "id": 1
        },
        "busyWith": {
         "type": "StackRevision",
         "id": 2
        },
        "warnings": {
         "type": "ServiceWarnings",
         "id": 3
        }
       }
      },
      "ListRevisionsRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        },
        "_withWarnings": {
         "oneof": [
          "withWarnings"
         ]
        }
       },
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "stale": {
         "type": "bool",
         "id": 2,
         "options": {
          "proto3_optional": true
         }
        },
        "withWarnings": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListRevisionsResponse": {
       "fields": {
        "revisions": {
         "rule": "repeated",
         "type": "StackRevision",
         "id": 1
        },
        "warnings": {
         "type": "WarningDigests",
         "id": 2
        }
       }
      },
      "GetRevisionChangesRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "number": {
         "type": "uint64",
         "id": 2
        },
        "asRollback": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "GetRevisionChangesResponse": {
       "fields": {
        "services": {
         "rule": "repeated",
         "type": "ServiceDifference",
         "id": 1
        },
        "known": {
         "type": "bool",
         "id": 2
        }
       }
      },
      "ServiceDifference": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "deed": {
         "type": "PlannedDeed",
         "id": 2
        },
        "fields": {
         "rule": "repeated",
         "type": "PlannedField",
         "id": 3
        },
        "fileKeys": {
         "type": "PlannedFields",
         "id": 970
        }
       }
      },
      "GetRevisionFileRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "number": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "GetRevisionFileResponse": {
       "fields": {
        "file": {
         "type": "string",
         "id": 1
        }
       }
      },
      "PrepareImageRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "spec": {
         "type": "ServiceSpec",
         "id": 2,
         "options": {}
        },
        "registryCredentials": {
         "type": "RegistryCredentials",
         "id": 3
        }
       }
      },
      "PrepareImageResponse": {
       "fields": {}
      },
      "SpreadFilesRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "filesId": {
         "type": "string",
         "id": 2
        },
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        }
       }
      },
      "SpreadFilesResponse": {
       "fields": {
        "nodeIds": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "failures": {
         "keyType": "string",
         "type": "string",
         "id": 2
        }
       }
      },
      "StackMaintenance": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "maintenance": {
         "type": "Maintenance",
         "id": 3,
         "options": {}
        }
       }
      },
      "SetMaintenanceRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "maintenance": {
         "type": "Maintenance",
         "id": 2
        }
       }
      },
      "SetMaintenanceResponse": {
       "fields": {
        "versionIndex": {
         "type": "uint64",
         "id": 1
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "GetMaintenanceRequest": {
       "fields": {
        "stack": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        }
       }
      },
      "GetMaintenanceResponse": {
       "fields": {
        "enabled": {
         "type": "bool",
         "id": 1
        },
        "unconfirmed": {
         "rule": "repeated",
         "type": "UnconfirmedProxy",
         "id": 2
        }
       }
      },
      "UnconfirmedProxy": {
       "fields": {
        "hostname": {
         "type": "string",
         "id": 1
        },
        "reason": {
         "type": "string",
         "id": 2
        },
        "expected": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "Users": {
       "methods": {
        "CreateUser": {
         "requestType": "CreateUserRequest",
         "responseType": "CreateUserResponse"
        },
        "ListUsers": {
         "requestType": "ListUsersRequest",
         "responseType": "ListUsersResponse"
        },
        "UpdateUser": {
         "requestType": "UpdateUserRequest",
         "responseType": "UpdateUserResponse"
        },
        "RemoveUser": {
         "requestType": "RemoveUserRequest",
         "responseType": "RemoveUserResponse"
        },
        "GetCaller": {
         "requestType": "GetCallerRequest",
         "responseType": "GetCallerResponse"
        }
       }
      },
      "UserRole": {
       "values": {
        "USER_ROLE_UNSPECIFIED": 0,
        "USER_ROLE_VIEWER": 1,
        "USER_ROLE_OPERATOR": 2,
        "USER_ROLE_ADMIN": 3
       }
      },
      "UserSpec": {
       "oneofs": {
        "_expiresAtMs": {
         "oneof": [
          "expiresAtMs"
         ]
        }
       },
       "fields": {
        "annotations": {
         "type": "Annotations",
         "id": 1,
         "options": {}
        },
        "role": {
         "type": "UserRole",
         "id": 2
        },
        "stacks": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "expiresAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "User": {
       "fields": {
        "id": {
         "type": "string",
         "id": 1
        },
        "meta": {
         "type": "Meta",
         "id": 2,
         "options": {}
        },
        "spec": {
         "type": "UserSpec",
         "id": 3,
         "options": {}
        },
        "certificateFingerprint": {
         "type": "string",
         "id": 4
        }
       }
      },
      "UserCredentials": {
       "fields": {
        "certificate": {
         "type": "string",
         "id": 1
        },
        "rootCertificate": {
         "type": "string",
         "id": 2
        },
        "clusterId": {
         "type": "string",
         "id": 3
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 4
        }
       }
      },
      "CreateUserRequest": {
       "fields": {
        "spec": {
         "type": "UserSpec",
         "id": 1,
         "options": {}
        },
        "publicKey": {
         "type": "string",
         "id": 2
        }
       }
      },
      "CreateUserResponse": {
       "fields": {
        "user": {
         "type": "User",
         "id": 1,
         "options": {}
        },
        "credentials": {
         "type": "UserCredentials",
         "id": 2,
         "options": {}
        }
       }
      },
      "ListUsersRequest": {
       "fields": {}
      },
      "ListUsersResponse": {
       "fields": {
        "users": {
         "rule": "repeated",
         "type": "User",
         "id": 1
        }
       }
      },
      "UpdateUserRequest": {
       "oneofs": {
        "_publicKey": {
         "oneof": [
          "publicKey"
         ]
        }
       },
       "fields": {
        "userId": {
         "type": "string",
         "id": 1
        },
        "versionIndex": {
         "type": "uint64",
         "id": 2
        },
        "spec": {
         "type": "UserSpec",
         "id": 3,
         "options": {}
        },
        "publicKey": {
         "type": "string",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "UpdateUserResponse": {
       "fields": {
        "user": {
         "type": "User",
         "id": 1,
         "options": {}
        },
        "credentials": {
         "type": "UserCredentials",
         "id": 2
        }
       }
      },
      "RemoveUserRequest": {
       "fields": {
        "reference": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveUserResponse": {
       "fields": {
        "userId": {
         "type": "string",
         "id": 1
        }
       }
      },
      "GetCallerRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "stale": {
         "type": "bool",
         "id": 1,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "GetCallerResponse": {
       "oneofs": {
        "_expiresAtMs": {
         "oneof": [
          "expiresAtMs"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "role": {
         "type": "UserRole",
         "id": 2
        },
        "stacks": {
         "rule": "repeated",
         "type": "string",
         "id": 3
        },
        "expiresAtMs": {
         "type": "int64",
         "id": 4,
         "options": {
          "proto3_optional": true
         }
        },
        "managerAddresses": {
         "rule": "repeated",
         "type": "string",
         "id": 5
        }
       }
      },
      "VolumePins": {
       "methods": {
        "ListLocalVolumes": {
         "requestType": "ListLocalVolumesRequest",
         "responseType": "ListLocalVolumesResponse"
        },
        "ReleaseVolume": {
         "requestType": "ReleaseVolumeRequest",
         "responseType": "ReleaseVolumeResponse"
        },
        "AdoptVolume": {
         "requestType": "AdoptVolumeRequest",
         "responseType": "AdoptVolumeResponse"
        },
        "InspectHostPaths": {
         "requestType": "InspectHostPathsRequest",
         "responseType": "InspectHostPathsResponse"
        },
        "RemoveVolumeCopy": {
         "requestType": "RemoveVolumeCopyRequest",
         "responseType": "RemoveVolumeCopyResponse"
        },
        "RemoveLocalVolume": {
         "requestType": "RemoveLocalVolumeRequest",
         "responseType": "RemoveLocalVolumeResponse"
        }
       }
      },
      "LocalVolumeState": {
       "values": {
        "LOCAL_VOLUME_STATE_UNSPECIFIED": 0,
        "LOCAL_VOLUME_STATE_PINNED": 1,
        "LOCAL_VOLUME_STATE_UNPINNED": 2,
        "LOCAL_VOLUME_STATE_RELEASED": 3,
        "LOCAL_VOLUME_STATE_MISSING": 4,
        "LOCAL_VOLUME_STATE_NODE_DOWN": 5,
        "LOCAL_VOLUME_STATE_NODE_REMOVED": 6,
        "LOCAL_VOLUME_STATE_MOVING": 7,
        "LOCAL_VOLUME_STATE_BACKING_UP": 8,
        "LOCAL_VOLUME_STATE_RESTORING": 9
       }
      },
      "LocalVolume": {
       "oneofs": {
        "_backedUpAtMs": {
         "oneof": [
          "backedUpAtMs"
         ]
        },
        "_verifying": {
         "oneof": [
          "verifying"
         ]
        },
        "_doubt": {
         "oneof": [
          "doubt"
         ]
        },
        "_verificationFailed": {
         "oneof": [
          "verificationFailed"
         ]
        },
        "_backedUpAtNodeMs": {
         "oneof": [
          "backedUpAtNodeMs"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "state": {
         "type": "LocalVolumeState",
         "id": 2
        },
        "nodeId": {
         "type": "string",
         "id": 3
        },
        "hostname": {
         "type": "string",
         "id": 4
        },
        "stack": {
         "type": "string",
         "id": 5
        },
        "driver": {
         "type": "string",
         "id": 6
        },
        "driverOptions": {
         "keyType": "string",
         "type": "string",
         "id": 7
        },
        "labels": {
         "keyType": "string",
         "type": "string",
         "id": 8
        },
        "copies": {
         "rule": "repeated",
         "type": "LocalVolumeCopy",
         "id": 9
        },
        "services": {
         "rule": "repeated",
         "type": "string",
         "id": 10
        },
        "containers": {
         "rule": "repeated",
         "type": "string",
         "id": 11
        },
        "backedUpAtMs": {
         "type": "int64",
         "id": 12,
         "options": {
          "proto3_optional": true
         }
        },
        "remedy": {
         "type": "string",
         "id": 13
        },
        "backupSchedule": {
         "type": "BackupSchedule",
         "id": 14
        },
        "verifySchedule": {
         "type": "BackupSchedule",
         "id": 15
        },
        "verified": {
         "type": "VerifiedBackup",
         "id": 16
        },
        "verifying": {
         "type": "bool",
         "id": 17,
         "options": {
          "proto3_optional": true
         }
        },
        "doubt": {
         "type": "string",
         "id": 18,
         "options": {
          "proto3_optional": true
         }
        },
        "verificationFailed": {
         "type": "bool",
         "id": 19,
         "options": {
          "proto3_optional": true
         }
        },
        "backedUpAtNodeMs": {
         "type": "int64",
         "id": 20,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "LocalVolumeCopy": {
       "oneofs": {
        "_sizeBytes": {
         "oneof": [
          "sizeBytes"
         ]
        },
        "_createdAtMs": {
         "oneof": [
          "createdAtMs"
         ]
        },
        "_currentUntilMs": {
         "oneof": [
          "currentUntilMs"
         ]
        },
        "_newer": {
         "oneof": [
          "newer"
         ]
        },
        "_replacedByRestore": {
         "oneof": [
          "replacedByRestore"
         ]
        }
       },
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "nodeId": {
         "type": "string",
         "id": 2
        },
        "hostname": {
         "type": "string",
         "id": 3
        },
        "stale": {
         "type": "bool",
         "id": 4
        },
        "confirmed": {
         "type": "bool",
         "id": 5
        },
        "sizeBytes": {
         "type": "int64",
         "id": 6,
         "options": {
          "proto3_optional": true
         }
        },
        "createdAtMs": {
         "type": "int64",
         "id": 7,
         "options": {
          "proto3_optional": true
         }
        },
        "currentUntilMs": {
         "type": "int64",
         "id": 8,
         "options": {
          "proto3_optional": true
         }
        },
        "newer": {
         "type": "bool",
         "id": 9,
         "options": {
          "proto3_optional": true
         }
        },
        "replacedByRestore": {
         "type": "bool",
         "id": 980,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListLocalVolumesRequest": {
       "oneofs": {
        "_stale": {
         "oneof": [
          "stale"
         ]
        }
       },
       "fields": {
        "names": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        },
        "withSizes": {
         "type": "bool",
         "id": 2
        },
        "stale": {
         "type": "bool",
         "id": 3,
         "options": {
          "proto3_optional": true
         }
        }
       }
      },
      "ListLocalVolumesResponse": {
       "fields": {
        "volumes": {
         "rule": "repeated",
         "type": "LocalVolume",
         "id": 1
        },
        "warnings": {
         "rule": "repeated",
         "type": "string",
         "id": 2
        }
       }
      },
      "ReleaseVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "ReleaseVolumeResponse": {
       "fields": {
        "formerHostname": {
         "type": "string",
         "id": 1
        }
       }
      },
      "AdoptVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "node": {
         "type": "string",
         "id": 2
        },
        "hostPath": {
         "type": "ProjectMount",
         "id": 3
        }
       }
      },
      "AdoptVolumeResponse": {
       "fields": {
        "hostname": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveVolumeCopyRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        },
        "node": {
         "type": "string",
         "id": 2
        },
        "force": {
         "type": "bool",
         "id": 3
        }
       }
      },
      "RemoveVolumeCopyResponse": {
       "fields": {}
      },
      "RemoveLocalVolumeRequest": {
       "fields": {
        "name": {
         "type": "string",
         "id": 1
        }
       }
      },
      "RemoveLocalVolumeResponse": {
       "fields": {}
      },
      "InspectHostPathsRequest": {
       "fields": {
        "paths": {
         "rule": "repeated",
         "type": "string",
         "id": 1
        }
       }
      },
      "InspectHostPathsResponse": {
       "fields": {
        "findings": {
         "rule": "repeated",
         "type": "HostPathFinding",
         "id": 1
        }
       }
      },
      "HostPathFinding": {
       "fields": {
        "nodeId": {
         "type": "string",
         "id": 1
        },
        "path": {
         "type": "string",
         "id": 2
        },
        "kind": {
         "type": "HostPathKind",
         "id": 3
        },
        "isShared": {
         "type": "bool",
         "id": 4
        }
       }
      },
      "HostPathKind": {
       "values": {
        "HOST_PATH_KIND_UNSPECIFIED": 0,
        "HOST_PATH_KIND_MISSING": 1,
        "HOST_PATH_KIND_EMPTY": 2,
        "HOST_PATH_KIND_FOLDER": 3,
        "HOST_PATH_KIND_FILE": 4,
        "HOST_PATH_KIND_SPECIAL": 5
       }
      }
     }
    }
   }
  }
 }
};

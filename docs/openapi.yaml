openapi: 3.0.3
info:
  title: Holdfast API
  version: "3" # of the API (/api/v3), not of the release
  description: >-
    The Digital Rebar API as Holdfast serves it. Every GET also answers HEAD. Every refusal has the shape `Error`.
    Keys may hold slashes, which are not escaped. docs/reference/api/ explains what a table of routes cannot. Tests compare this file with the server's routes, its tables of fields and its responses.
servers:
  - url: https://127.0.0.1:8092
security:
  - basic: []
  - bearer: []
tags:
  - {name: machines, description: "Objects of the kind machines."}
  - {name: profiles, description: "Objects of the kind profiles."}
  - {name: params, description: "Objects of the kind params."}
  - {name: templates, description: "Objects of the kind templates."}
  - {name: tasks, description: "Objects of the kind tasks."}
  - {name: stages, description: "Objects of the kind stages."}
  - {name: workflows, description: "Objects of the kind workflows."}
  - {name: bootenvs, description: "Objects of the kind bootenvs."}
  - {name: contexts, description: "Objects of the kind contexts."}
  - {name: jobs, description: "Objects of the kind jobs."}
  - {name: pools, description: "Objects of the kind pools."}
  - {name: subnets, description: "Objects of the kind subnets."}
  - {name: reservations, description: "Objects of the kind reservations."}
  - {name: leases, description: "Objects of the kind leases."}
  - {name: users, description: "Objects of the kind users."}
  - {name: roles, description: "Objects of the kind roles."}
  - {name: tenants, description: "Objects of the kind tenants."}
  - {name: objects, description: "Objects of any kind, with their params, Meta and actions."}
  - {name: contents, description: "Content packs."}
  - {name: files, description: "Files, ISOs, uploads and plugin providers."}
  - {name: keys, description: "Keys, and the etcd keyspace."}
  - {name: events, description: "Events and logs."}
  - {name: node, description: "The node that responds, and the preferences."}
  - {name: cluster, description: "Members, roles and addresses."}
  - {name: certificates, description: "Certificates and CAs."}
  - {name: backup, description: "Backups and the secrets that they need."}
  - {name: actors, description: "Actors and the console."}
  - {name: internal, description: "Calls between nodes. They may change with any release."}
  - {name: unsupported, description: "Digital Rebar routes that always return an error."}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
    bearer: {type: http, scheme: bearer, description: "A token from users/<name>/token."}
  schemas:
    Error:
      type: object
      required: [Model, Key, Type, Messages, Code]
      additionalProperties: false
      properties:
        Model: {type: string}
        Key: {type: string}
        Type: {type: string}
        Messages: {type: array, items: {type: string}}
        Code: {type: integer, format: int64, description: "The HTTP status."}
    Info:
      type: object
      properties:
        arch: {type: string}
        os: {type: string}
        version: {type: string}
        id: {type: string}
        local_id: {type: string}
        uuid: {type: string}
        address: {type: string}
        server_hostname: {type: string}
        api_port: {type: integer, format: int64}
        file_port: {type: integer, format: int64}
        secure_file_port: {type: integer, format: int64}
        dhcp_port: {type: integer, format: int64}
        binl_port: {type: integer, format: int64}
        tftp_port: {type: integer, format: int64}
        dns_port: {type: integer, format: int64}
        tftp_enabled: {type: boolean}
        dhcp_enabled: {type: boolean}
        binl_enabled: {type: boolean}
        prov_enabled: {type: boolean}
        secure_prov_enabled: {type: boolean}
        dns_enabled: {type: boolean}
        manager: {type: boolean}
        features: {type: array, items: {type: string}}
        errors: {type: array, items: {type: string}}
        stats: {type: array, items: {$ref: "#/components/schemas/Statistic"}}
        scopes: {type: object, additionalProperties: true}
        License: {type: object, additionalProperties: true}
        ha_id: {type: string}
        ha_enabled: {type: boolean}
        ha_virtual_address: {type: string}
        ha_is_active: {type: boolean}
        ha_status: {type: string}
        ha_active_id: {type: string}
        ha_consensus_id: {type: string}
        ha_passive_state: {type: array, items: {$ref: "#/components/schemas/PassiveState"}}
        vip: {type: object, additionalProperties: true}
        ClusterState: {$ref: "#/components/schemas/ClusterState"}
        limits: {type: object, description: "What the node bounds, by name; the same on every node of a version.", additionalProperties: {type: object, required: [value, unit], properties: {value: {type: integer, format: int64}, unit: {type: string}}}}
    Object: {type: object, additionalProperties: true, description: "The fields of its kind. The main kinds have paths and schemas of their own."}
    Patch:
      type: array
      description: RFC 6902.
      items:
        type: object
        required: [op, path]
        properties:
          op: {type: string, enum: [add, remove, replace, move, copy, test]}
          path: {type: string}
          from: {type: string}
          value: {nullable: true}
    Any: {nullable: true, description: "Any JSON."}
    EtcdStatus:
      type: object
      properties:
        Enabled: {type: boolean, description: "The member that responds serves etcd."}
        Port: {type: integer, format: int64, description: "Its --etcd-port, or 0."}
        Revision: {type: integer, format: int64}
        CompactedRevision: {type: integer, format: int64}
        Keys: {type: integer, format: int64}
        Leases: {type: integer, format: int64}
        Bytes: {type: integer, format: int64, description: "With history."}
        LiveBytes: {type: integer, format: int64, description: "Without history."}
        Quota: {type: integer, format: int64}
        Importing: {type: boolean}
    EtcdImport:
      type: object
      description: "In protobuf's JSON mapping; at most 4 MiB. An import is discarded after 30 s without a step."
      required: [id, step]
      properties:
        id: {type: string, format: int64, description: "A random positive number, the same in all steps."}
        step: {type: string, enum: [BEGIN, ADD, FINISH, ABORT]}
        leases: {type: array, items: {type: object, properties: {ID: {type: string, format: int64}, TTL: {type: string, format: int64}}}}
        kvs: {type: array, items: {type: object}, description: "etcd's KeyValue; at most 2,000 with the leases. A lease comes with or before its keys."}
        revision: {type: string, format: int64, description: "For FINISH: the revision of the source. For BEGIN, -1 first moves the keyspace below revision 10^14; repeat the step until Importing is true."}
    Faults:
      type: array
      items: {type: object, properties: {Part: {type: string}, Rule: {type: string}, Reason: {type: string}}}
    Duties:
      type: array
      description: "What the member can do. Absent if that is not known."
      items: {type: string, enum: [vote, serve-requests, store-writes, hold-address, run-services, serve-files, administer]}
    MemberHealth:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        ConsensusID: {type: string}
        Name: {type: string}
        Faults: {$ref: "#/components/schemas/Faults"}
        Duties: {$ref: "#/components/schemas/Duties"}
        Unresponsive: {type: array, items: {type: string}}
        Links:
          type: array
          items:
            type: object
            additionalProperties: true
            properties:
              ConsensusID: {type: string}
              State: {type: string, description: "One of: unknown, up, lossy, one-way, silent, blocked, down."}
              RoundTripUs: {type: integer}
              LossPercent: {type: integer}
        Settings: {type: array, items: {type: object, properties: {Option: {type: string}, Value: {type: string}}}}
        Members:
          type: array
          items: {type: object, additionalProperties: true, properties: {Faults: {$ref: "#/components/schemas/Faults"}, Duties: {$ref: "#/components/schemas/Duties"}}}
    KeyWrite: {type: object, properties: {Revision: {type: integer, format: int64}}}
    KeyTransaction:
      type: object
      additionalProperties: false
      properties:
        Conditions:
          type: array
          items:
            type: object
            required: [Key, Revision]
            properties: {Key: {type: string}, Revision: {type: integer, format: int64, description: "0: the key must not exist."}}
        Changes:
          type: array
          items:
            type: object
            required: [Key]
            properties: {Key: {type: string}, Value: {type: string, format: byte}, Ttl: {type: string}, Sealed: {type: boolean}, Delete: {type: boolean}}
        ReplacePrefix: {type: string, description: "Also delete the other keys below it."}
    KeyList:
      type: object
      properties:
        Cursor: {type: string}
        Revision: {type: integer, format: int64}
        Reset: {type: boolean, description: "Keys is the whole state, not a set of changes."}
        Next: {type: string, description: "Present if there is another page."}
        Deleted: {type: array, items: {type: string}}
        Keys:
          type: array
          items:
            type: object
            properties:
              Key: {type: string}
              Revision: {type: integer, format: int64}
              Value: {type: string, format: byte}
              Sealed: {type: boolean}
              TtlMs: {type: integer, format: int64}
              Revoked: {type: boolean}
    Content:
      type: object
      properties:
        meta: {type: object, additionalProperties: true}
        sections: {type: object, description: "Objects by kind and key.", additionalProperties: {type: object, additionalProperties: {$ref: "#/components/schemas/Object"}}}
    Actor:
      type: object
      properties:
        Name: {type: string}
        Parent: {type: string}
        State: {type: string, enum: [running, suspended, restarting, failed]}
        Messages: {type: integer, format: int64, description: "Handled since it started."}
        PerSecond: {type: number, description: "Messages a second since an earlier look."}
        MeanNs: {type: integer, format: int64, description: "Mean time per message, nanoseconds."}
        LongestNs: {type: integer, format: int64}
        BusyNs: {type: integer, format: int64}
        Mailbox: {type: integer, format: int64, description: "Messages that wait."}
        MailboxHigh: {type: integer, format: int64}
        Restarts: {type: integer, format: int64}
        LastError: {type: string}
        Id: {type: integer, format: int64}
        StartedMs: {type: integer, format: int64}
        Watches: {type: array, items: {type: string}}
        WatchedBy: {type: array, items: {type: string}}
    Machine:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Uuid: {type: string}
        CurrentJob: {type: string}
        Address: {type: string}
        Stage: {type: string}
        BootEnv: {type: string}
        Profiles: {type: array, items: {type: string}}
        Params: {type: object, additionalProperties: true}
        Tasks: {type: array, items: {type: string}}
        CurrentTask: {type: integer, format: int64}
        RetryTaskAttempt: {type: integer, format: int64}
        TaskErrorStacks: {type: array, items: {$ref: "#/components/schemas/TaskErrorStack"}}
        Runnable: {type: boolean}
        Secret: {type: string}
        OS: {type: string}
        HardwareAddrs: {type: array, items: {type: string}}
        Workflow: {type: string}
        Arch: {type: string}
        Locked: {type: boolean}
        Context: {type: string}
        Fingerprint: {$ref: "#/components/schemas/MachineFingerprint"}
        Pool: {type: string}
        PoolAllocated: {type: boolean}
        PoolStatus: {type: string}
        WorkflowComplete: {type: boolean}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
        Partial: {type: boolean, readOnly: true}
    Profile:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Params: {type: object, additionalProperties: true}
        Profiles: {type: array, items: {type: string}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
        Partial: {type: boolean, readOnly: true}
    Param:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Secure: {type: boolean}
        Schema: {nullable: true}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Template:
      type: object
      properties:
        ID: {type: string}
        Description: {type: string}
        Contents: {type: string}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Task:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Templates: {type: array, items: {$ref: "#/components/schemas/TemplateEntry"}}
        RequiredParams: {type: array, items: {type: string}}
        OptionalParams: {type: array, items: {type: string}}
        Prerequisites: {type: array, items: {type: string}}
        ExtraRoles: {type: array, items: {type: string}}
        ExtraClaims: {type: array, items: {$ref: "#/components/schemas/Claim"}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Stage:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Templates: {type: array, items: {$ref: "#/components/schemas/TemplateEntry"}}
        RequiredParams: {type: array, items: {type: string}}
        OptionalParams: {type: array, items: {type: string}}
        Params: {type: object, additionalProperties: true}
        BootEnv: {type: string}
        Tasks: {type: array, items: {type: string}}
        Profiles: {type: array, items: {type: string}}
        Reboot: {type: boolean}
        RunnerWait: {type: boolean}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
        Partial: {type: boolean, readOnly: true}
    Workflow:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Stages: {type: array, items: {type: string}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    BootEnv:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        OS: {$ref: "#/components/schemas/OsInfo"}
        Kernel: {type: string}
        Initrds: {type: array, items: {type: string}}
        BootParams: {type: string}
        Loaders: {type: object, additionalProperties: {type: string}}
        RequiredParams: {type: array, items: {type: string}}
        OptionalParams: {type: array, items: {type: string}}
        Templates: {type: array, items: {$ref: "#/components/schemas/TemplateEntry"}}
        OnlyUnknown: {type: boolean}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Context:
      type: object
      properties:
        Name: {type: string}
        Image: {type: string}
        Engine: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Job:
      type: object
      properties:
        Uuid: {type: string}
        Previous: {type: string}
        Machine: {type: string}
        Task: {type: string}
        Stage: {type: string}
        Workflow: {type: string}
        BootEnv: {type: string}
        State: {type: string}
        ExitState: {type: string}
        StartTime: {type: string, format: date-time}
        EndTime: {type: string, format: date-time}
        Archived: {type: boolean}
        Current: {type: boolean}
        CurrentIndex: {type: integer, format: int64}
        NextIndex: {type: integer, format: int64}
        Context: {type: string}
        ExtraClaims: {type: array, items: {$ref: "#/components/schemas/Claim"}}
        Token: {type: string}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Pool:
      type: object
      properties:
        Id: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        ParentPool: {type: string}
        EnterActions: {nullable: true}
        ExitActions: {nullable: true}
        AllocateActions: {nullable: true}
        ReleaseActions: {nullable: true}
        AutoFill: {nullable: true}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Subnet:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Enabled: {type: boolean}
        Proxy: {type: boolean}
        Subnet: {type: string}
        NextServer: {type: string}
        ActiveStart: {type: string}
        ActiveEnd: {type: string}
        ActiveLeaseTime: {type: integer, format: int64}
        ReservedLeaseTime: {type: integer, format: int64}
        OnlyReservations: {type: boolean}
        Options: {type: array, items: {$ref: "#/components/schemas/DhcpOption"}}
        Strategy: {type: string}
        Pickers: {type: array, items: {type: string}}
        Unmanaged: {type: boolean}
        SkipDAD: {type: boolean}
        Params: {type: object, additionalProperties: true}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Reservation:
      type: object
      properties:
        Addr: {type: string}
        Token: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        NextServer: {type: string}
        Options: {type: array, items: {$ref: "#/components/schemas/DhcpOption"}}
        Scoped: {type: boolean}
        Strategy: {type: string}
        Subnet: {type: string}
        Duration: {type: integer, format: int64}
        SkipDAD: {type: boolean}
        Params: {type: object, additionalProperties: true}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Lease:
      type: object
      properties:
        Addr: {type: string}
        Token: {type: string}
        Duration: {type: integer, format: int64}
        ExpireTime: {type: string, format: date-time}
        Strategy: {type: string}
        State: {type: string}
        Options: {type: array, items: {$ref: "#/components/schemas/DhcpOption"}}
        NextServer: {type: string}
        Via: {type: string}
        SkipBoot: {type: boolean}
        ProvidedOptions: {type: array, items: {$ref: "#/components/schemas/DhcpOption"}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    User:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Secret: {type: string}
        Roles: {type: array, items: {type: string}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Role:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Claims: {type: array, items: {$ref: "#/components/schemas/Claim"}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    Tenant:
      type: object
      properties:
        Name: {type: string}
        Description: {type: string}
        Documentation: {type: string}
        Members: {type: object, additionalProperties: true}
        Users: {type: array, items: {type: string}}
        Meta: {type: object, additionalProperties: {type: string}}
        Validated: {type: boolean, readOnly: true}
        Available: {type: boolean, readOnly: true}
        Errors: {type: array, items: {type: string}, readOnly: true}
        ReadOnly: {type: boolean, readOnly: true}
        Endpoint: {type: string, readOnly: true}
        Bundle: {type: string, readOnly: true}
    TemplateEntry:
      type: object
      properties:
        Name: {type: string}
        Path: {type: string}
        Link: {type: string}
        ID: {type: string}
        Contents: {type: string}
        Meta: {type: object, additionalProperties: {type: string}}
    Claim:
      type: object
      properties:
        scope: {type: string}
        action: {type: string}
        specific: {type: string}
    ArchInfo:
      type: object
      properties:
        Loader: {type: string}
        Kernel: {type: string}
        Initrds: {type: array, items: {type: string}}
        BootParams: {type: string}
        IsoFile: {type: string}
        Sha256: {type: string}
        IsoUrl: {type: string}
    OsInfo:
      type: object
      properties:
        Name: {type: string}
        Family: {type: string}
        Codename: {type: string}
        Version: {type: string}
        IsoFile: {type: string}
        IsoSha256: {type: string}
        IsoUrl: {type: string}
        SupportedArchitectures: {type: object, additionalProperties: {$ref: "#/components/schemas/ArchInfo"}}
    MachineFingerprint:
      type: object
      properties:
        SSNHash: {type: string}
        CSNHash: {type: string}
        CloudInstanceID: {type: string}
        SystemUUID: {type: string}
        MemoryIds: {type: array, items: {type: string}}
    TaskErrorStack:
      type: object
      properties:
        CurrentTask: {type: integer, format: int64}
        TaskList: {type: array, items: {type: string}}
        ErrorType: {type: string}
    DhcpOption:
      type: object
      properties:
        Code: {type: integer, format: int64}
        Value: {type: string}
    Statistic:
      type: object
      properties:
        name: {type: string}
        count: {type: integer, format: int64}
    PassiveState:
      type: object
      properties:
        id: {type: string}
        address: {type: string}
        state: {type: string}
        electable: {type: boolean}
    Empty:
      type: object
      description: "The route takes no input, but needs a JSON content type."
    Permission:
      type: object
      required: [ok]
      properties:
        ok: {type: boolean}
    StopVerdict:
      type: object
      required: [ConsensusID, Name, OK, Reasons]
      properties:
        ConsensusID: {type: string}
        Name: {type: string}
        OK: {type: boolean}
        Reasons: {type: array, items: {type: string}}
    Readiness:
      type: object
      properties:
        ready: {type: boolean}
    Activity:
      type: object
      properties:
        active: {type: boolean}
    Index:
      type: object
      properties:
        Type: {type: string}
        Unique: {type: boolean}
        Unordered: {type: boolean}
        Regex: {type: boolean}
    PreviewedWrite:
      type: object
      description: "Has an Object to create, or a Key with a Patch."
      required: [Model]
      properties:
        Model: {type: string}
        Object: {$ref: "#/components/schemas/Object"}
        Key: {type: string}
        Patch: {$ref: "#/components/schemas/Patch"}
    PreviewResult:
      type: object
      properties:
        Status: {type: integer}
        Body: {$ref: "#/components/schemas/Object"}
        Warnings: {type: array, items: {type: string}}
    IssuedToken:
      type: object
      required: [Token]
      properties:
        Token: {type: string}
        Info: {$ref: "#/components/schemas/Info"}
    NewPassword:
      type: object
      required: [Password]
      properties:
        Password: {type: string}
    ContentSummary:
      type: object
      properties:
        meta: {type: object, additionalProperties: true}
        Counts: {type: object, additionalProperties: {type: integer, format: int64}}
        Warnings: {type: array, items: {type: string}}
    RenderedTemplate:
      type: object
      properties:
        Name: {type: string}
        Path: {type: string}
        Link: {type: string}
        Content: {type: string}
        Meta: {type: object, additionalProperties: {type: string}}
    Whoami:
      type: object
      properties:
        Fingerprint: {$ref: "#/components/schemas/MachineFingerprint"}
        MacAddrs: {type: array, items: {type: string}}
        OnDiskUUID: {type: string}
        Result: {$ref: "#/components/schemas/WhoamiResult"}
    WhoamiResult:
      type: object
      properties:
        Score: {type: integer, format: int64}
        Uuid: {type: string}
        Token: {type: string}
    PoolMachine:
      type: object
      properties:
        Name: {type: string}
        Uuid: {type: string}
        Allocated: {type: boolean}
        Status: {type: string}
    PoolMove:
      type: object
      properties:
        pool/count: {type: integer, format: int64}
        pool/minimum: {type: integer, format: int64}
        pool/all-machines: {type: boolean}
        pool/filter: {type: array, items: {type: string}}
        pool/machine-list: {type: array, items: {type: string}}
        pool/workflow: {type: string}
        pool/add-profiles: {type: array, items: {type: string}}
        pool/remove-profiles: {type: array, items: {type: string}}
        pool/add-parameters: {type: object, additionalProperties: true}
        pool/remove-parameters: {type: array, items: {type: string}}
        pool/wait-timeout: {type: string}
    DiskReport:
      type: object
      properties:
        Name: {type: string}
        Bytes: {type: integer}
        HasData: {type: boolean}
    HardwareReport:
      type: object
      properties:
        Ports: {type: array, items: {type: string}}
        SystemUUID: {type: string}
        Serial: {type: string}
        Disks: {type: array, items: {$ref: "#/components/schemas/DiskReport"}}
    EraseRequest:
      type: object
      properties:
        Ports: {type: array, items: {type: string}}
        SystemUUID: {type: string}
        Serial: {type: string}
        Disks: {type: array, items: {$ref: "#/components/schemas/DiskReport"}}
        Disk: {$ref: "#/components/schemas/DiskReport"}
        Label: {type: string}
        Unfinished: {type: boolean}
        Guessed: {type: boolean}
        Param: {type: string}
        Value: {type: string}
    UsedOrder:
      type: object
      properties:
        ID: {type: string}
    MachineName:
      type: object
      properties:
        Uuid: {type: string}
        Name: {type: string}
    NextSecret:
      type: object
      properties:
        Secret: {type: string}
    NextToken:
      type: object
      properties:
        Token: {type: string}
    MachineGrants:
      type: object
      properties:
        Grants: {type: array, items: {$ref: "#/components/schemas/Grant"}}
        Unapproved: {type: array, items: {type: string}}
    Grant:
      type: object
      properties:
        By: {type: string}
        Limit: {type: string}
        Claims: {type: array, items: {$ref: "#/components/schemas/GrantedClaim"}}
        Assignments: {type: array, items: {type: string}}
    GrantedClaim:
      type: object
      properties:
        scope: {type: array, items: {type: string}}
        action: {type: array, items: {type: string}}
        specific: {type: array, items: {type: string}}
    PurgedJobs:
      type: object
      properties:
        Deleted: {type: integer, format: int64}
        Remaining: {type: integer, format: int64}
        Keep: {type: integer, format: int64}
    SignedLink:
      type: object
      properties:
        Path: {type: string}
        Expires: {type: string, format: date-time}
    FileEntry:
      type: object
      properties:
        Name: {type: string}
        Size: {type: integer, format: int64}
        ModifiedMs: {type: integer, format: int64}
    StoredFile:
      type: object
      properties:
        Path: {type: string}
        Size: {type: integer, format: int64}
        Warnings: {type: array, items: {type: string}}
    StoredProvider:
      type: object
      properties:
        path: {type: string}
        size: {type: integer, format: int64}
    UploadCopies:
      type: object
      properties:
        Holders: {type: integer, format: int64}
        Members: {type: integer, format: int64}
    Interface:
      type: object
      properties:
        Name: {type: string}
        Index: {type: integer, format: int64}
        Addresses: {type: array, items: {type: string}}
        ActiveAddress: {type: string}
        Gateway: {type: string}
        DnsServers: {type: array, items: {type: string}}
        DnsDomain: {type: string}
        ReadOnly: {type: boolean}
        Meta: {type: object, additionalProperties: {type: string}}
    Event:
      type: object
      properties:
        Time: {type: string, format: date-time}
        Type: {type: string}
        Action: {type: string}
        Key: {type: string}
        Principal: {type: string}
        Object: {$ref: "#/components/schemas/Any"}
        Original: {$ref: "#/components/schemas/Any"}
    LogLine:
      type: object
      properties:
        Time: {type: string, format: date-time}
        Level: {type: string}
        Message: {type: string}
        Seq: {type: integer, format: int64}
        Group: {type: integer, format: int64}
        Service: {type: string}
        Principal: {type: string}
        File: {type: string}
        Line: {type: integer, format: int64}
        Data: {type: array, items: {}}
        IgnorePublish: {type: boolean}
    ActorResult:
      type: object
      properties:
        Member: {type: string}
        Name: {type: string}
        Actor: {type: string}
        Verb: {type: string}
        Text: {type: string}
    LogIndex:
      type: object
      properties:
        Index: {type: integer, format: int64}
    CrashReport:
      type: object
      properties:
        Name: {type: string}
        Text: {type: string}
    Drain:
      type: object
      required: [Seconds]
      properties:
        Seconds: {type: integer, format: int64}
        UntilRestart: {type: boolean}
        ConsensusID: {type: string}
    Restart:
      type: object
      properties:
        ConsensusID: {type: string}
        Version: {type: string}
        Installed: {type: string}
    CertificatePair:
      type: object
      description: "PEM in base64."
      required: [Cert, Key]
      properties:
        Cert: {type: string, format: byte}
        Key: {type: string, format: byte}
    PublicCertificates:
      type: object
      properties:
        Node: {type: string}
        Cluster: {type: string}
        Generated: {type: array, items: {type: string}}
        ClusterGenerated: {type: array, items: {type: string}}
        CA: {type: string}
        CAState: {type: string}
        Kept: {type: string}
        NodeCA: {type: string}
        Successor: {type: string}
        Predecessor: {type: string}
        Endorsement: {type: string}
    SuccessorCARequest:
      type: object
      properties:
        Limits: {type: array, items: {type: string}}
    CASwitch:
      type: object
      required: [Fingerprint]
      properties:
        Fingerprint: {type: string}
    CAStateChange:
      type: object
      required: [State]
      properties:
        State: {type: string, enum: [prepared, issuing]}
    CertificateNames:
      type: object
      properties:
        Names: {type: array, items: {type: string}}
        Fingerprint: {type: string}
    NameChange:
      type: object
      properties:
        Add: {type: array, items: {type: string}}
        Remove: {type: array, items: {type: string}}
    TrustRoot:
      type: object
      properties:
        Data: {type: array, items: {type: string}}
        Key: {type: string}
    RootSummary:
      type: object
      properties:
        Number: {type: integer, format: int64}
        Fingerprint: {type: string}
        Made: {type: string}
        Ends: {type: string}
        Signs: {type: boolean}
        BelievedBy: {type: array, items: {type: string}}
    RotationRequest:
      type: object
      properties:
        Now: {type: boolean}
        Tokens: {type: boolean}
    Rotation:
      type: object
      properties:
        Root: {type: integer, format: int64}
        Phase: {type: string}
        Done: {type: boolean}
        Behind: {type: array, items: {type: string}}
        CAFingerprint: {type: string}
        Warnings: {type: array, items: {type: string}}
    Peer:
      type: object
      properties:
        ConsensusID: {type: string}
        ConsensusAddr: {type: string}
        ApiUrl: {type: string}
        VirtInterface: {type: string}
        VirtInterfaceScript: {type: string}
        Passive: {type: boolean}
        Observer: {type: boolean}
        Name: {type: string}
        Offline: {type: boolean}
        ApiFingerprint: {type: string}
        ClusterFingerprint: {type: string}
        LastArtifactCommitHandled: {type: integer, format: int64}
    ClusterState:
      type: object
      properties:
        LoadBalanced: {type: boolean}
        Enabled: {type: boolean}
        ConsensusEnabled: {type: boolean}
        ConsensusJoin: {type: string}
        VirtAddr: {type: string}
        ExtraVirtAddrs: {type: array, items: {type: string}}
        ServerHostname: {type: string}
        ActiveUri: {type: string}
        Token: {type: string}
        HaID: {type: string}
        Valid: {type: boolean}
        Roots: {type: array, items: {$ref: "#/components/schemas/TrustRoot"}}
        Nodes: {type: array, items: {$ref: "#/components/schemas/Peer"}}
        FaultTolerance: {type: integer, format: int64}
        Warnings: {type: array, items: {type: string}}
    NodeState:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        LoadBalanced: {type: boolean}
        Enabled: {type: boolean}
        ConsensusEnabled: {type: boolean}
        ConsensusJoin: {type: string}
        VirtAddr: {type: string}
        ExtraVirtAddrs: {type: array, items: {type: string}}
        ServerHostname: {type: string}
        ActiveUri: {type: string}
        Token: {type: string}
        HaID: {type: string}
        Valid: {type: boolean}
        Roots: {type: array, items: {$ref: "#/components/schemas/TrustRoot"}}
        ConsensusID: {type: string}
        ConsensusAddr: {type: string}
        ApiUrl: {type: string}
        VirtInterface: {type: string}
        VirtInterfaceScript: {type: string}
        Passive: {type: boolean}
        Observer: {type: boolean}
        BindAddr: {type: string}
        LifeCycle: {type: string}
        Ticket: {$ref: "#/components/schemas/Ticket"}
    Ticket:
      type: object
      properties:
        Url: {type: string}
        Fingerprint: {type: string}
        Id: {type: string}
        Secret: {type: string}
        Expires: {type: integer, format: int64}
    Lifetime:
      type: object
      properties:
        Seconds: {type: integer, format: int64}
    JoinTokens:
      type: object
      properties:
        Tokens: {type: array, items: {$ref: "#/components/schemas/JoinToken"}}
    JoinToken:
      type: object
      properties:
        Id: {type: string}
        Expires: {type: integer, format: int64}
        CreatedBy: {type: string}
        Token: {type: string}
    InitRequest:
      type: object
      properties:
        VirtAddrs: {type: array, items: {type: string}}
        LoadBalancer: {type: string}
        HaID: {type: string}
        Address: {type: string}
        Advertise: {type: string}
        Interface: {type: string}
        InterfaceScript: {type: string}
        Observer: {type: boolean}
    JoinRequest:
      type: object
      required: [Token]
      properties:
        Token: {type: string}
        Replace: {type: string}
        Confirmed: {type: boolean}
        SkipChecks: {type: array, items: {type: string}}
        Address: {type: string}
        Advertise: {type: string}
        Interface: {type: string}
        InterfaceScript: {type: string}
        Observer: {type: boolean}
    JoinQuery:
      type: object
      required: [Token]
      properties:
        Token: {type: string}
        Replace: {type: string}
        Address: {type: string}
        Advertise: {type: string}
        Interface: {type: string}
        InterfaceScript: {type: string}
        Observer: {type: boolean}
    RenumberRequest:
      type: object
      properties:
        Rules: {type: array, items: {type: string}}
        InterfaceScript: {type: string}
        Advertise: {type: string}
        Interface: {type: string}
    SetupReport:
      type: object
      properties:
        Stage: {type: string}
        Progress: {type: string}
        HaID: {type: string}
        Name: {type: string}
        ConsensusID: {type: string}
        ConsensusAddr: {type: string}
        BindAddr: {type: string}
        ApiUrl: {type: string}
        ActiveUri: {type: string}
        VirtAddr: {type: string}
        VirtInterface: {type: string}
        ExtraVirtAddrs: {type: array, items: {type: string}}
        Observer: {type: boolean}
        NeedsPassword: {type: boolean}
        VirtInterfaceScript: {type: string}
    AddressChange:
      type: object
      description: "VirtAddr replaces the first address, and ExtraVirtAddrs the others."
      properties:
        VirtAddr: {type: string}
        ExtraVirtAddrs: {type: array, items: {type: string}}
        Add: {type: array, items: {type: string}}
        Remove: {type: array, items: {type: string}}
    Addresses:
      type: object
      properties:
        VirtAddr: {type: string}
        Before: {type: string}
        ExtraVirtAddrs: {type: array, items: {type: string}}
    PriorityChange:
      type: object
      properties:
        Member: {type: string}
        Priority: {type: integer, format: int64}
        Failback: {type: boolean}
    Priorities:
      type: object
      properties:
        Failback: {type: boolean}
        Members: {type: array, items: {$ref: "#/components/schemas/MemberPriority"}}
    MemberPriority:
      type: object
      properties:
        ConsensusID: {type: string}
        Name: {type: string}
        Priority: {type: integer, format: int64}
    RemovedMember:
      type: object
      properties:
        ConsensusID: {type: string}
        ConsensusAddr: {type: string}
        Warning: {type: string}
    LogFormat:
      type: object
      properties:
        Format: {type: integer, format: int64}
    BackupReport:
      type: object
      properties:
        Made: {type: boolean}
    BackupTurn:
      type: object
      properties:
        Named: {type: boolean}
        Member: {type: string}
    BackupJob:
      type: object
      required: [Name, MaxAgeS]
      properties:
        Name: {type: string, maxLength: 300}
        MaxAgeS: {type: integer, format: int64, minimum: 0, description: "0 only for the Name timer, whose own limit it ends."}
        SinceMs: {type: integer, format: int64, readOnly: true, description: "Unix time of the first report, or of the cluster's restore."}
        MadeMs: {type: integer, format: int64, readOnly: true, description: "Unix time of the last success, or 0."}
        Error: {type: string}
        Member: {type: string, writeOnly: true, description: "For the Name timer: the ConsensusID of the host that has the backup."}
    BackupPosition:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        Index: {type: integer, format: int64}
        Confirmed: {type: boolean}
        Time: {type: integer, format: int64}
        HaID: {type: string}
        Secrets: {type: object, additionalProperties: true}
    Validation:
      type: object
      properties:
        Defects: {type: array, items: {$ref: "#/components/schemas/Defect"}}
        Boot: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        Findings: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        Next: {type: string}
    Defect:
      type: object
      properties:
        Model: {type: string}
        Key: {type: string}
        Message: {type: string}
    Problem:
      type: object
      properties:
        Rule: {type: string}
        What: {type: string}
        Remedy: {type: string}
    VipStatus:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        Mode: {type: string}
        VirtAddr: {type: string}
        ConsensusID: {type: string}
        VirtInterface: {type: string}
        VirtInterfaceScript: {type: string}
        Holder: {type: string}
        Holding: {type: boolean}
        Epoch: {type: integer, format: int64}
        LeaseLeftMs: {type: integer, format: int64}
        LinkUp: {type: boolean}
        Trouble: {type: string}
        LastError: {type: string}
        LastAnnouncementAgoMs: {type: integer, format: int64}
        Addresses: {type: array, items: {}}
        Conflicts: {type: object, additionalProperties: true}
        Guard: {type: object, additionalProperties: true}
        Counters: {type: object, additionalProperties: {type: integer, format: int64}}
    StandbyStatus:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        Paired: {type: boolean}
        Role: {type: string}
        State: {type: string}
        Epoch: {type: integer, format: int64}
        Node: {type: string}
        Index: {type: integer, format: int64}
        ActiveId: {type: string}
        ActiveUrl: {type: string}
        Alone: {type: boolean}
        Diverged: {type: integer, format: int64}
        Trouble: {type: string}
        Streams: {type: array, items: {type: object, additionalProperties: true}}
    FileStatus:
      type: object
      properties:
        Members: {type: array, items: {$ref: "#/components/schemas/MemberFiles"}}
        Bad: {type: integer, format: int64}
        Repaired: {type: integer, format: int64}
        Lost: {type: array, items: {type: string}}
        MissingNames: {type: array, items: {type: string}}
        ScrubbedSeconds: {type: integer, format: int64}
        Uploads: {type: integer, format: int64}
        Strangers: {type: integer, format: int64}
        Aside: {type: integer, format: int64}
        AsideDirectory: {type: string}
        SharesTreeWith: {type: string}
        NamesClash: {type: string}
        RootTrouble: {type: string}
        Trouble: {type: string}
    MemberFiles:
      type: object
      properties:
        Id: {type: string}
        Self: {type: boolean}
        Heard: {type: boolean}
        Names: {type: integer, format: int64}
        Bytes: {type: integer, format: int64}
        Missing: {type: integer, format: int64}
        MissingBytes: {type: integer, format: int64}
        FreeBytes: {type: integer, format: int64}
        Full: {type: boolean}
        RootFailed: {type: boolean}
        Rate: {type: integer, format: int64}
    Digests:
      type: object
      description: "Has more fields than are listed here."
      additionalProperties: true
      properties:
        ConsensusID: {type: string}
        Index: {type: integer, format: int64}
        Chain: {type: string}
        Error: {type: string}
        FirstIndex: {type: integer, format: int64}
        LastIndex: {type: integer, format: int64}
        SyncedIndex: {type: integer, format: int64}
        LogBytes: {type: integer, format: int64}
        StateIndex: {type: integer, format: int64}
        StateHash: {type: string}
    FileCommand:
      type: object
      description: "Verb is verify or adopt."
      required: [Verb]
      properties:
        Verb: {type: string}
        Path: {type: string}
  parameters:
    prefix: {name: prefix, in: path, required: true, schema: {type: string}, description: "A kind of object, from GET objects."}
    key: {name: key, in: path, required: true, schema: {type: string}, description: "The key, or Index:value for a unique index."}
    name: {name: name, in: path, required: true, schema: {type: string}}
    path: {name: path, in: path, required: true, schema: {type: string}}
    command: {name: command, in: path, required: true, schema: {type: string}}
    consistency: {name: consistency, in: query, schema: {type: string, enum: [linear, local]}, description: "linear (default): proven current. local: what this node has applied."}
    declarative: {name: declarative, in: query, schema: {type: boolean}, description: "Do not begin an installation that the machine has been through."}
    strict: {name: strict, in: query, schema: {type: boolean}, description: "Refuse a template that does not parse, instead of storing it with a warning."}
    force: {name: force, in: query, schema: {type: boolean}, description: "Counts for the stage of a machine, moves in pools, the secret of secure params and the removal of a member."}
    idempotency: {name: Idempotency-Key, in: header, schema: {type: string, maxLength: 200}, description: "A repeat of the request with the same key gets the first answer and changes nothing, also after a failover; another request with a used key is refused with 422."}
    ifNoneMatch: {name: If-None-Match, in: header, schema: {type: string}, description: "ETags in quotes."}
    prefer: {name: Prefer, in: header, schema: {type: string}, description: "wait=<time>: hold the answer until the object differs from If-None-Match, at most 10 minutes."}
    ifMatch: {name: If-Match, in: header, schema: {type: string}, description: "Write only if the object has this ETag; otherwise 412."}
    filters: {name: filters, in: query, style: form, explode: true, schema: {type: object, additionalProperties: {type: string}}, description: "Indexes or params, with values such as x, Ne(x), Re(x) and In(a,b)."}
    sort: {name: sort, in: query, schema: {type: string}, description: "An index."}
    reverse: {name: reverse, in: query, schema: {type: boolean}}
    offset: {name: offset, in: query, schema: {type: integer}}
    limit: {name: limit, in: query, schema: {type: integer}}
    slim: {name: slim, in: query, schema: {type: string}, description: "Maps to leave empty: Params, Meta or both, separated by a comma."}
    params: {name: params, in: query, schema: {type: string}, description: "The only params to return, separated by commas."}
    decode: {name: decode, in: query, schema: {type: boolean}, description: "Decrypt secure params."}
  responses:
    Error:
      description: Refused; the body says why.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
paths:
  /health/ready:
    get:
      operationId: getReadiness
      tags: [node]
      summary: "Is this node serving? 503 while it is not."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        default: {$ref: "#/components/responses/Error"}
  /health/active:
    get:
      operationId: getActivity
      tags: [node]
      summary: "Is this node the active one, and does its lease run? 503 when not; for load balancers."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Activity"}}}}
        default: {$ref: "#/components/responses/Error"}
  /health/ok-to-stop:
    get:
      operationId: probeStop
      tags: [node]
      summary: "May this member, or the one named by node, be stopped now? 503 if not, or if that is not known."
      security: []
      parameters: [{name: node, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Permission"}}}}
        default: {$ref: "#/components/responses/Error"}
  /health/ok-to-destroy:
    get:
      operationId: probeDestruction
      tags: [node]
      summary: "May this member, or the one named by node, be wiped now? 503 if not, or if that is not known."
      security: []
      parameters: [{name: node, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Permission"}}}}
        default: {$ref: "#/components/responses/Error"}
  /health/no-diverged-writes:
    get:
      operationId: probeDivergedWrites
      tags: [node]
      summary: "503 if this node holds diverged writes of a pair, or if that is not known. The active node asks it for ok-to-destroy."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Permission"}}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [node]
      summary: "Metrics as Prometheus text: process, consensus, virtual address (holdfast_vip_*), HTTP, objects, actors."
      responses:
        "200": {description: Done., content: {text/plain: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/info:
    get:
      operationId: getInfo
      tags: [node]
      summary: "What this node is: ids, ports, cluster, features, under vip how the virtual address stands, and on the active under License the entitlement (docs/operate/entitlements.md)."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Info"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/objects:
    get:
      operationId: listKinds
      tags: [objects]
      summary: "The kinds of objects."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/objects/preview:
    post:
      operationId: previewWrites
      tags: [objects]
      summary: "The responses that these creations and patches would get, in order. Nothing is written."
      parameters: [{$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}, {$ref: "#/components/parameters/declarative"}]
      requestBody: {required: true, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PreviewedWrite"}}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PreviewResult"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes:
    get:
      operationId: listAllIndexes
      tags: [objects]
      summary: "The indexes of every kind."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: object, additionalProperties: {$ref: "#/components/schemas/Index"}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes/{prefix}:
    parameters: [{$ref: "#/components/parameters/prefix"}]
    get:
      operationId: listIndexes
      tags: [objects]
      summary: "The indexes of one kind."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {$ref: "#/components/schemas/Index"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes/{prefix}/{index}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {name: index, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getIndex
      tags: [objects]
      summary: "One index; an empty one when there is none of that name."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Index"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines:
    get:
      operationId: listMachines
      tags: [machines]
      summary: "List machines."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Machine"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createMachine
      tags: [machines]
      summary: "Create a machine; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getMachine
      tags: [machines]
      summary: "Get a machine and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceMachine
      tags: [machines]
      summary: "Replace a machine."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchMachine
      tags: [machines]
      summary: "Change a machine; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteMachine
      tags: [machines]
      summary: "Delete a machine."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Machine"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/profiles:
    get:
      operationId: listProfiles
      tags: [profiles]
      summary: "List profiles."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Profile"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createProfile
      tags: [profiles]
      summary: "Create a profile; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/profiles/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getProfile
      tags: [profiles]
      summary: "Get a profile and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceProfile
      tags: [profiles]
      summary: "Replace a profile."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchProfile
      tags: [profiles]
      summary: "Change a profile; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteProfile
      tags: [profiles]
      summary: "Delete a profile."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/params:
    get:
      operationId: listParams
      tags: [params]
      summary: "List params."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Param"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createParam
      tags: [params]
      summary: "Create a param; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/params/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getParam
      tags: [params]
      summary: "Get a param and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceParam
      tags: [params]
      summary: "Replace a param."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchParam
      tags: [params]
      summary: "Change a param; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteParam
      tags: [params]
      summary: "Delete a param."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Param"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/templates:
    get:
      operationId: listTemplates
      tags: [templates]
      summary: "List templates."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Template"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createTemplate
      tags: [templates]
      summary: "Create a template; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/templates/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getTemplate
      tags: [templates]
      summary: "Get a template and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceTemplate
      tags: [templates]
      summary: "Replace a template."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchTemplate
      tags: [templates]
      summary: "Change a template; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteTemplate
      tags: [templates]
      summary: "Delete a template."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Template"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tasks:
    get:
      operationId: listTasks
      tags: [tasks]
      summary: "List tasks."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Task"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createTask
      tags: [tasks]
      summary: "Create a task; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tasks/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getTask
      tags: [tasks]
      summary: "Get a task and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceTask
      tags: [tasks]
      summary: "Replace a task."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchTask
      tags: [tasks]
      summary: "Change a task; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteTask
      tags: [tasks]
      summary: "Delete a task."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Task"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/stages:
    get:
      operationId: listStages
      tags: [stages]
      summary: "List stages."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Stage"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createStage
      tags: [stages]
      summary: "Create a stage; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/stages/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getStage
      tags: [stages]
      summary: "Get a stage and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceStage
      tags: [stages]
      summary: "Replace a stage."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchStage
      tags: [stages]
      summary: "Change a stage; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteStage
      tags: [stages]
      summary: "Delete a stage."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Stage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/workflows:
    get:
      operationId: listWorkflows
      tags: [workflows]
      summary: "List workflows."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Workflow"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createWorkflow
      tags: [workflows]
      summary: "Create a workflow; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/workflows/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getWorkflow
      tags: [workflows]
      summary: "Get a workflow and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceWorkflow
      tags: [workflows]
      summary: "Replace a workflow."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchWorkflow
      tags: [workflows]
      summary: "Change a workflow; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteWorkflow
      tags: [workflows]
      summary: "Delete a workflow."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Workflow"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs:
    get:
      operationId: listBootEnvs
      tags: [bootenvs]
      summary: "List bootenvs."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/BootEnv"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createBootEnv
      tags: [bootenvs]
      summary: "Create a bootenv; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getBootEnv
      tags: [bootenvs]
      summary: "Get a bootenv and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceBootEnv
      tags: [bootenvs]
      summary: "Replace a bootenv."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchBootEnv
      tags: [bootenvs]
      summary: "Change a bootenv; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteBootEnv
      tags: [bootenvs]
      summary: "Delete a bootenv."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/BootEnv"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contexts:
    get:
      operationId: listContexts
      tags: [contexts]
      summary: "List contexts."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Context"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createContext
      tags: [contexts]
      summary: "Create a context; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contexts/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getContext
      tags: [contexts]
      summary: "Get a context and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceContext
      tags: [contexts]
      summary: "Replace a context."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchContext
      tags: [contexts]
      summary: "Change a context; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteContext
      tags: [contexts]
      summary: "Delete a context."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Context"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs:
    get:
      operationId: listJobs
      tags: [jobs]
      summary: "List jobs."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Job"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createJob
      tags: [jobs]
      summary: "Get the next job of a Machine."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        "202": {description: The incomplete job continues., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        "204": {description: No task is left.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: purgeJobs
      tags: [jobs]
      summary: "Delete jobs that ended, as jobsToKeep, failedJobsPurgedAfter and completeJobsPurgedAfter say, and those of machines that are gone for half an hour."
      parameters:
        - {name: keep, in: query, description: "Replaces jobsToKeep for this request.", schema: {type: integer}}
        - {name: all, in: query, description: "Continue for up to 5 s instead of stopping after 500 jobs.", schema: {type: boolean}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PurgedJobs"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getJob
      tags: [jobs]
      summary: "Get a job and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceJob
      tags: [jobs]
      summary: "Replace a job."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchJob
      tags: [jobs]
      summary: "Change a job; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteJob
      tags: [jobs]
      summary: "Delete a job."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools:
    get:
      operationId: listPools
      tags: [pools]
      summary: "List pools."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Pool"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createPool
      tags: [pools]
      summary: "Create a pool; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getPool
      tags: [pools]
      summary: "Get a pool and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replacePool
      tags: [pools]
      summary: "Replace a pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchPool
      tags: [pools]
      summary: "Change a pool; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deletePool
      tags: [pools]
      summary: "Delete a pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Pool"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/subnets:
    get:
      operationId: listSubnets
      tags: [subnets]
      summary: "List subnets."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Subnet"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createSubnet
      tags: [subnets]
      summary: "Create a subnet; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/subnets/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getSubnet
      tags: [subnets]
      summary: "Get a subnet and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceSubnet
      tags: [subnets]
      summary: "Replace a subnet."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchSubnet
      tags: [subnets]
      summary: "Change a subnet; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteSubnet
      tags: [subnets]
      summary: "Delete a subnet."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Subnet"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/reservations:
    get:
      operationId: listReservations
      tags: [reservations]
      summary: "List reservations."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Reservation"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createReservation
      tags: [reservations]
      summary: "Create a reservation; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/reservations/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getReservation
      tags: [reservations]
      summary: "Get a reservation and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}, {$ref: "#/components/parameters/params"}, {$ref: "#/components/parameters/decode"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceReservation
      tags: [reservations]
      summary: "Replace a reservation."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchReservation
      tags: [reservations]
      summary: "Change a reservation; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteReservation
      tags: [reservations]
      summary: "Delete a reservation."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Reservation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/leases:
    get:
      operationId: listLeases
      tags: [leases]
      summary: "List leases."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Lease"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createLease
      tags: [leases]
      summary: "Create a lease; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/leases/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getLease
      tags: [leases]
      summary: "Get a lease and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceLease
      tags: [leases]
      summary: "Replace a lease."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchLease
      tags: [leases]
      summary: "Change a lease; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteLease
      tags: [leases]
      summary: "Delete a lease."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Lease"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users:
    get:
      operationId: listUsers
      tags: [users]
      summary: "List users."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/User"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createUser
      tags: [users]
      summary: "Create a user; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getUser
      tags: [users]
      summary: "Get a user and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceUser
      tags: [users]
      summary: "Replace a user."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchUser
      tags: [users]
      summary: "Change a user; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteUser
      tags: [users]
      summary: "Delete a user."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/roles:
    get:
      operationId: listRoles
      tags: [roles]
      summary: "List roles."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Role"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createRole
      tags: [roles]
      summary: "Create a role; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/roles/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getRole
      tags: [roles]
      summary: "Get a role and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceRole
      tags: [roles]
      summary: "Replace a role."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchRole
      tags: [roles]
      summary: "Change a role; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteRole
      tags: [roles]
      summary: "Delete a role."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Role"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tenants:
    get:
      operationId: listTenants
      tags: [tenants]
      summary: "List tenants."
      parameters: [{$ref: "#/components/parameters/filters"}, {$ref: "#/components/parameters/sort"}, {$ref: "#/components/parameters/reverse"}, {$ref: "#/components/parameters/offset"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Tenant"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createTenant
      tags: [tenants]
      summary: "Create a tenant; 409 if it exists."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
      responses:
        "201": {description: Created., content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tenants/{key}:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getTenant
      tags: [tenants]
      summary: "Get a tenant and its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {$ref: "#/components/parameters/slim"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceTenant
      tags: [tenants]
      summary: "Replace a tenant."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchTenant
      tags: [tenants]
      summary: "Change a tenant; 409 if a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteTenant
      tags: [tenants]
      summary: "Delete a tenant."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/ifMatch"}]
      responses:
        "200": {description: What it was., content: {application/json: {schema: {$ref: "#/components/schemas/Tenant"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}:
    parameters: [{$ref: "#/components/parameters/prefix"}]
    get:
      operationId: listObjects
      tags: [objects]
      summary: "List objects; further query names are indexes or params, with values such as Ne(x), Re(x), In(a,b). For kinds with params every name that is no index is taken as a param; other kinds refuse it with 406. HEAD answers X-DRP-LIST-FILTER-COUNT."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: sort, in: query, schema: {type: string}}, {name: reverse, in: query, schema: {type: string}}, {name: offset, in: query, schema: {type: string}}, {name: limit, in: query, schema: {type: string}}, {name: slim, in: query, schema: {type: string}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createObject
      tags: [objects]
      summary: "Create an object. Jobs: 201 a new job, 202 the incomplete one goes on, 204 no task is left."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}, {$ref: "#/components/parameters/declarative"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "202": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      operationId: getObject
      tags: [objects]
      summary: "One object with its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {name: slim, in: query, schema: {type: string}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "304": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceObject
      tags: [objects]
      summary: "Replace an object."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}, {$ref: "#/components/parameters/declarative"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchObject
      tags: [objects]
      summary: "Change an object; 409 when a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}, {$ref: "#/components/parameters/declarative"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteObject
      tags: [objects]
      summary: "Delete an object; the answer is what it was."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/params:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      operationId: getObjectParams
      tags: [objects]
      summary: "The params of an object."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: aggregate, in: query, schema: {type: string}}, {name: decode, in: query, schema: {type: boolean}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: replaceObjectParams
      tags: [objects]
      summary: "Replace all params."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: true}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchObjectParams
      tags: [objects]
      summary: "Change the map of params."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/params/{param}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}, {name: param, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getObjectParam
      tags: [objects]
      summary: "One param; null when it is not set."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: aggregate, in: query, schema: {type: string}}, {name: decode, in: query, schema: {type: boolean}}, {name: compose, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setObjectParam
      tags: [objects]
      summary: "Set a param."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteObjectParam
      tags: [objects]
      summary: "Remove a param; the answer is what it was."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/actions:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      operationId: listObjectActions
      tags: [objects]
      summary: "The actions of an object; for jobs their task list."
      parameters: [{name: os, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/actions/{command}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/command"}]
    get:
      operationId: getObjectAction
      tags: [unsupported]
      summary: "One action."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: runObjectAction
      tags: [unsupported]
      summary: "Run an action."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/pubkey:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      operationId: getObjectPublicKey
      tags: [objects]
      summary: "The key that values of secure params are sealed for, in base64. Asks for the right updateSecure."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/param-secret:
    get:
      operationId: getParamSecret
      tags: [backup]
      summary: "The secret that opens all secure params. Superuser."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: setParamSecret
      tags: [backup]
      summary: "Bring that secret back after a restore. Superuser."
      parameters: [{$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {type: string}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/whoami:
    post:
      operationId: findMachine
      tags: [machines]
      summary: "The machine that fits a fingerprint and MAC addresses best."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Whoami"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Whoami"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools-active:
    get:
      operationId: listActivePools
      tags: [pools]
      summary: "The names of the pools that have an object or a machine."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/status:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getPoolStatus
      tags: [pools]
      summary: "The machines of a pool, by their status."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/addMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: addPoolMachines
      tags: [pools]
      summary: "Take free machines into the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {name: source-pool, in: query, schema: {type: string}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PoolMove"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/removeMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: removePoolMachines
      tags: [pools]
      summary: "Give free machines back to the parent pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PoolMove"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/allocateMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: allocatePoolMachines
      tags: [pools]
      summary: "Allocate free machines of the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PoolMove"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/releaseMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: releasePoolMachines
      tags: [pools]
      summary: "Release allocated machines of the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PoolMove"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/approve:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: approveMachine
      tags: [machines]
      summary: "Approve this machine's tasks, stages and profiles with the caller's permissions."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MachineGrants"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/inventory:
    post:
      operationId: recognizeServer
      tags: [machines]
      summary: "The machine that has this hardware, which learns the first port."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/HardwareReport"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MachineName"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/inventory:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: reportHardware
      tags: [machines]
      summary: "Record the machine's hardware; 409 if it is another server's."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/HardwareReport"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MachineName"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: forgetHardware
      tags: [machines]
      summary: "Forget the machine's hardware."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MachineName"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/use-order:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: useEraseOrder
      tags: [machines]
      summary: "Use up the order to erase a disk; 409 if the disk must not be written."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EraseRequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/UsedOrder"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/next-token:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: getNextMachineToken
      tags: [machines]
      summary: "A token that becomes valid when the machine sets this Secret."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NextSecret"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/NextToken"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/grants:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getMachineGrants
      tags: [machines]
      summary: "Who approved which assignments of this machine: Grants and Unapproved."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MachineGrants"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/releaseToPool:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: releaseMachine
      tags: [machines]
      summary: "Release this machine in its pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PoolMachine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/signurl/files/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      operationId: signFileUrl
      tags: [files]
      summary: "A link to one of the files that needs no account: Path and Expires."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SignedLink"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/signurl/isos/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      operationId: signIsoUrl
      tags: [files]
      summary: "A link to one of the isos that needs no account: Path and Expires."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SignedLink"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/events:
    get:
      operationId: streamMemberEvents
      tags: [internal]
      summary: "Between members: a websocket with the events of the active node that are no changes of objects."
      security: []
      responses:
        "101": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /swagger.json:
    get:
      operationId: getOpenApiDocument
      tags: [node]
      summary: "This document as JSON."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: renderText
      tags: [machines]
      summary: "Render the body as a template for this machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/clusters/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: renderForCluster
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/resource_brokers/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: renderForResourceBroker
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/templates/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      operationId: renderTemplate
      tags: [templates]
      summary: "Render a template for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tasks/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      operationId: renderTask
      tags: [tasks]
      summary: "Render a task's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}, {name: os, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RenderedTemplate"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/stages/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      operationId: renderStage
      tags: [stages]
      summary: "Render a stage's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RenderedTemplate"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      operationId: renderBootEnv
      tags: [bootenvs]
      summary: "Render a bootenv's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RenderedTemplate"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/subnets/{key}/allocate:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      operationId: allocateAddress
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/subnets/{key}/release/{address}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: address, in: path, required: true, schema: {type: string}}]
    delete:
      operationId: releaseAddress
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs/{key}/purgeLocal:
    parameters: [{$ref: "#/components/parameters/key"}]
    delete:
      operationId: purgeBootEnvFiles
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/pick/{agent}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: agent, in: path, required: true, schema: {type: string}}]
    post:
      operationId: pickWorkOrder
      tags: [unsupported]
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/meta/{prefix}/{key}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      operationId: getObjectMeta
      tags: [objects]
      summary: "The Meta map of an object."
      parameters: [{$ref: "#/components/parameters/consistency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: patchObjectMeta
      tags: [objects]
      summary: "Change the Meta map."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/log:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: getJobLog
      tags: [jobs]
      summary: "The log of a job."
      parameters: [{name: offset, in: query, description: "Bytes to skip; a negative number counts from the end.", schema: {type: integer}}]
      responses:
        "200": {description: Done., content: {application/octet-stream: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: appendJobLog
      tags: [jobs]
      summary: "Append to the log of a job: at most 1 MiB a request and 1 GiB a job, else 413; 128 MiB in all that is not a file yet, else 507. A repeat of the last PUT after a fail-over is appended once."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "202": {description: "To the proxy of drpcli's agent. The write is done once the body is complete.", content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/plugin_actions:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      operationId: listJobPluginActions
      tags: [jobs]
      summary: "The actions of a job."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/plugin_actions/{command}:
    parameters: [{$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/command"}]
    get:
      operationId: getJobPluginAction
      tags: [unsupported]
      summary: "One action of a job."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: runJobPluginAction
      tags: [unsupported]
      summary: "Run an action of a job."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{id}/token:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getMachineToken
      tags: [machines]
      summary: "A token for the machine itself."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/IssuedToken"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users/{id}/token:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getUserToken
      tags: [users]
      summary: "A token for a user, perhaps narrowed."
      parameters: [{name: ttl, in: query, schema: {type: string}}, {name: scope, in: query, schema: {type: string}}, {name: action, in: query, schema: {type: string}}, {name: specific, in: query, schema: {type: string}}, {name: roles, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/IssuedToken"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users/{id}/password:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    put:
      operationId: setPassword
      tags: [users]
      summary: "Set a password of 4 to 1,024 bytes; tokens given out before die."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewPassword"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/User"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: ensurePassword
      tags: [users]
      summary: "The same, but if it is the current password, nothing is changed or revoked."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewPassword"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, required: [Changed], properties: {Changed: {type: boolean}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/prefs:
    get:
      operationId: getPreferences
      tags: [node]
      summary: "The preferences without secrets."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setPreferences
      tags: [node]
      summary: "Change some preferences; the answer is all of them."
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contents:
    get:
      operationId: listContents
      tags: [contents]
      summary: "Summaries of the content packs."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ContentSummary"}}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createContent
      tags: [contents]
      summary: "Add a content pack."
      parameters: [{name: replaceWritable, in: query, schema: {type: string}}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ContentSummary"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contents/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: getContent
      tags: [contents]
      summary: "One content pack; BackingStore is the live writable data, as far as the asker may get it."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: replaceContent
      tags: [contents]
      summary: "Replace a content pack."
      parameters: [{name: replaceWritable, in: query, schema: {type: string}}, {$ref: "#/components/parameters/strict"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ContentSummary"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteContent
      tags: [contents]
      summary: "Remove a content pack and its objects."
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/files:
    get:
      operationId: listFiles
      tags: [files]
      summary: "Names in a directory, sorted; directories end in a slash."
      parameters: [{name: path, in: query, schema: {type: string}}, {name: all, in: query, schema: {type: string}}, {name: details, in: query, description: "Objects with Name, Size and ModifiedMs instead of names.", schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {oneOf: [{type: string}, {$ref: "#/components/schemas/FileEntry"}]}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/files/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      operationId: downloadFile
      tags: [files]
      summary: "The bytes of a file, from the member that is asked; one range, conditions."
      parameters: [{name: consistency, in: query, schema: {type: string}}]
      responses:
        "200": {description: The whole., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The range., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: The client has it.}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: uploadFile
      tags: [files]
      summary: "Store a file, whole or not at all; or name content again (from, move); or unpack an archive beside it (explode)."
      parameters: [{name: from, in: query, schema: {type: string}}, {name: move, in: query, schema: {type: string}}, {name: directory, in: query, schema: {type: string}}, {name: explode, in: query, schema: {type: string}}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/StoredFile"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteFile
      tags: [files]
      summary: "Remove a file or an empty directory; with recursive, a directory and its contents."
      parameters: [{name: recursive, in: query, schema: {type: string}}]
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/kv:
    get:
      operationId: listKeys
      tags: [keys]
      summary: "List the keys of a prefix, or their changes since a cursor."
      parameters:
        - {name: prefix, in: query, schema: {type: string}, description: "Only keys that begin with it."}
        - {name: after, in: query, schema: {type: string}, description: "The Cursor of an earlier response."}
        - {name: from, in: query, schema: {type: string}, description: "The Next of the previous page."}
        - {name: values, in: query, schema: {type: boolean}, description: "false leaves the values out."}
        - {name: decode, in: query, schema: {type: boolean}, description: "Include sealed values."}
        - {name: Prefer, in: header, schema: {type: string}, description: "wait=<time>: with after, wait for a change."}
        - {$ref: "#/components/parameters/consistency"}
      responses:
        "200": {description: One page., content: {application/json: {schema: {$ref: "#/components/schemas/KeyList"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: changeKeys
      tags: [keys]
      summary: "Apply all changes if all conditions hold; otherwise 412."
      parameters:
        - {$ref: "#/components/parameters/idempotency"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/KeyTransaction"}}}}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/kv/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      operationId: getKey
      tags: [keys]
      summary: "Read a key. The ETag is its revision."
      parameters:
        - {$ref: "#/components/parameters/consistency"}
        - {$ref: "#/components/parameters/ifNoneMatch"}
      responses:
        "200": {description: The value., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: putKey
      tags: [keys]
      summary: "Create or replace a key."
      parameters:
        - {name: ttl, in: query, schema: {type: string}, description: "A lifetime from 1s to 365d."}
        - {name: sealed, in: query, schema: {type: boolean}, description: "Encrypt the value."}
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
        - {name: If-None-Match, in: header, schema: {type: string}, description: "*: only if the key does not exist."}
        - {$ref: "#/components/parameters/idempotency"}
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: renewOrRevokeKey
      tags: [keys]
      summary: "Renew or revoke a key that has a lifetime."
      parameters:
        - {name: renew, in: query, schema: {type: boolean}, description: "Restart the lifetime. Needs If-Match."}
        - {name: revoke, in: query, schema: {type: boolean}, description: "Refuse further renewals."}
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteKey
      tags: [keys]
      summary: "Delete a key."
      parameters:
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
        - {$ref: "#/components/parameters/idempotency"}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/etcd:
    get:
      operationId: getEtcdStatus
      tags: [keys]
      summary: "Describe the etcd keyspace."
      parameters:
        - {$ref: "#/components/parameters/consistency"}
      responses:
        "200": {description: The keyspace., content: {application/json: {schema: {$ref: "#/components/schemas/EtcdStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/etcd/import:
    post:
      operationId: importEtcdKeys
      tags: [keys]
      summary: "One step of an import into the empty etcd keyspace, for superusers. Every step may be repeated."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EtcdImport"}}}}
      responses:
        "200": {description: The step is durable., content: {application/json: {schema: {$ref: "#/components/schemas/EtcdStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/isos:
    get:
      operationId: listIsos
      tags: [files]
      summary: "Names in a directory, sorted; directories end in a slash."
      parameters: [{name: path, in: query, schema: {type: string}}, {name: all, in: query, schema: {type: string}}, {name: details, in: query, description: "Objects with Name, Size and ModifiedMs instead of names.", schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {oneOf: [{type: string}, {$ref: "#/components/schemas/FileEntry"}]}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/isos/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      operationId: downloadIso
      tags: [files]
      summary: "The bytes of an ISO, from the member that is asked; one range, conditions."
      parameters: [{name: consistency, in: query, schema: {type: string}}]
      responses:
        "200": {description: The whole., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The range., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: The client has it.}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: uploadIso
      tags: [files]
      summary: "Store an ISO, whole or not at all; or name content again (from, move); or unpack an archive beside it (explode)."
      parameters: [{name: from, in: query, schema: {type: string}}, {name: move, in: query, schema: {type: string}}, {name: directory, in: query, schema: {type: string}}, {name: explode, in: query, schema: {type: string}}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/StoredFile"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteIso
      tags: [files]
      summary: "Remove an ISO or an empty directory; with recursive, a directory and its contents."
      parameters: [{name: recursive, in: query, schema: {type: string}}]
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getUpload
      tags: [files]
      summary: "How far an upload is at this member; HEAD is enough."
      responses:
        "204": {description: Upload-Offset and Upload-Complete tell it.}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: continueUpload
      tags: [files]
      summary: "Go on with an upload, at any member. Needs Upload-Offset and Upload-Complete; a wrong offset is answered 409 with the right one. The explode of the first request still applies."
      parameters: [{name: explode, in: query, schema: {type: string}}]
      requestBody: {required: true, content: {application/partial-upload: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: The file has its name., content: {application/json: {schema: {$ref: "#/components/schemas/StoredFile"}}}}
        "204": {description: A part arrived.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: cancelUpload
      tags: [files]
      summary: "Give an upload up."
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/{id}/copies:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      operationId: getUploadCopies
      tags: [files]
      summary: "How many members keep up with an upload that this member takes at this moment."
      responses:
        "200": {description: Holders and Members., content: {application/json: {schema: {$ref: "#/components/schemas/UploadCopies"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/commit:
    post:
      operationId: commitUpload
      tags: [internal]
      summary: "For members alone: give names to content that a majority holds."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers:
    get:
      operationId: listPluginProviders
      tags: [files]
      summary: "The programs that are kept; none is run."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: getPluginProvider
      tags: [files]
      summary: "One provider; it offers nothing, since it is not run."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: uploadPluginProvider
      tags: [files]
      summary: "Keep the program of a provider."
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/StoredProvider"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deletePluginProvider
      tags: [files]
      summary: "Remove a provider."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers/{name}/binary:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: downloadPluginProvider
      tags: [files]
      summary: "The program of a provider."
      responses:
        "200": {description: Done., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/interfaces:
    get:
      operationId: listInterfaces
      tags: [node]
      summary: "The network interfaces of the active node; with consistency=local of the node asked."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Interface"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/interfaces/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: getInterface
      tags: [node]
      summary: "One network interface."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Interface"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/events:
    post:
      operationId: postEvent
      tags: [events]
      summary: "Publish an event of a type that the server does not use; Principal is who posts it."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/ws:
    get:
      operationId: streamEvents
      tags: [events]
      summary: "The websocket of events: send `register type.action.key` or `deregister …`; each is acknowledged by one event of Type websocket. The credential may also stand in the query."
      parameters: [{name: token, in: query, schema: {type: string}}]
      responses:
        "101": {description: Switching to the websocket.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/logs:
    get:
      operationId: listLogLines
      tags: [events]
      summary: "The last lines of this node's log."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/LogLine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors:
    get:
      operationId: listActors
      tags: [actors]
      summary: "The live tree of actors of this node."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Actor"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/inspection:
    get:
      operationId: inspectActors
      tags: [actors]
      summary: "The state, queue and tasks of each actor of this node, as `inspection` in console.schema.json. Needs a superuser."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {type: object, additionalProperties: true}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      operationId: getActor
      tags: [actors]
      summary: "One actor."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Actor"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/{name}/{verb}:
    parameters: [{$ref: "#/components/parameters/name"}, {name: verb, in: path, required: true, schema: {type: string}}]
    post:
      operationId: controlActor
      tags: [actors]
      summary: "kill, stall, suspend, resume or revive an actor; superusers alone. A suspended one goes on by itself after 60 s."
      parameters:
        - {name: member, in: query, description: "Name or ConsensusID of the member that is meant; without it, the one that is asked.", schema: {type: string}}
        - {name: why, in: query, description: "For the journal.", schema: {type: string, maxLength: 512}}
        - {name: force, in: query, description: "Also when nothing would be written meanwhile.", schema: {type: boolean}}
      responses:
        "200": {description: "Done: Member, Name, Actor, Verb, Text.", content: {application/json: {schema: {$ref: "#/components/schemas/ActorResult"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/console:
    get:
      operationId: streamConsole
      tags: [actors]
      summary: "The console's stream, a websocket whose lines docs/console.schema.json describes. It needs no majority."
      responses:
        "101": {description: Upgraded.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/console/probe:
    post:
      operationId: probeWrite
      tags: [actors]
      summary: "Commits a transaction that changes nothing, to be traced; superusers alone."
      responses:
        "200": {description: "Done: Index.", content: {application/json: {schema: {$ref: "#/components/schemas/LogIndex"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/drain:
    post:
      operationId: drainMember
      tags: [cluster]
      summary: "The member that is asked is no candidate for the active role for `Seconds` (at most 86400; 0 ends it), and hands the role over when another one can take it; superusers alone. With `UntilRestart`, a restart ends the drain."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actions:
    get:
      operationId: listSystemActions
      tags: [node]
      summary: "The server itself has no actions: an empty list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Object"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actions/{command}:
    parameters: [{$ref: "#/components/parameters/command"}]
    get:
      operationId: getSystemAction
      tags: [unsupported]
      summary: "404: there are none."
      responses:
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: runSystemAction
      tags: [unsupported]
      summary: "404: there are none."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/upgrade:
    post:
      operationId: uploadUpgrade
      tags: [unsupported]
      summary: "501: members are upgraded with their packages."
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert:
    get:
      operationId: getCertificate
      tags: [certificates]
      summary: "Certificate and key of the API: those of the cluster, or of a node that is in none; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setCertificate
      tags: [certificates]
      summary: "Replace them for new connections, in a cluster on all members at once. 422 with the reason when they do not fit; then nothing changes."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/public:
    get:
      operationId: getPublicCertificates
      tags: [certificates]
      summary: "This node's and the cluster's API certificates as PEM, without keys."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PublicCertificates"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/ca:
    put:
      operationId: setCAState
      tags: [certificates]
      summary: "Create the API CA, or also issue the generated certificates from it; superusers alone. 409 until an upgrade is finished."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CAStateChange"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PublicCertificates"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/ca/successor:
    put:
      operationId: prepareSuccessorCA
      tags: [certificates]
      summary: "Create the successor of the API CA, unless there is one; superusers alone. Without Limits, it gets the present CA's."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SuccessorCARequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PublicCertificates"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: dropSuccessorCA
      tags: [certificates]
      summary: "Discard the successor of the API CA, if there is one; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PublicCertificates"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/ca/switch:
    post:
      operationId: switchCA
      tags: [certificates]
      summary: "Replace the API CA with its successor; superusers alone. 409 if that has another fingerprint."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CASwitch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PublicCertificates"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/names:
    get:
      operationId: getCertificateNames
      tags: [certificates]
      summary: "The names added to the generated certificate, and its fingerprint; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificateNames"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: changeCertificateNames
      tags: [certificates]
      summary: "Takes the lists Add and Remove, and responds once the new certificate is served. 409 if the certificate was supplied."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NameChange"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificateNames"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/static/cert:
    get:
      operationId: getStaticCertificate
      tags: [certificates]
      summary: "Certificate and key of the API: those of the cluster, or of a node that is in none; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setStaticCertificate
      tags: [certificates]
      summary: "Replace them for new connections, in a cluster on all members at once. 422 with the reason when they do not fit; then nothing changes."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/CertificatePair"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/active:
    post:
      operationId: makeActive
      tags: [cluster]
      summary: "Manual switch of roles in synchronous replication."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/passive:
    post:
      operationId: makePassive
      tags: [cluster]
      summary: "Hand over: in synchronous replication, or from the active member of a cluster."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/id:
    get:
      operationId: getConsensusId
      tags: [cluster]
      summary: "The ConsensusID of this node."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/leader:
    get:
      operationId: getLeader
      tags: [cluster]
      summary: "The ConsensusID of the leader."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/active:
    get:
      operationId: getActiveMember
      tags: [cluster]
      summary: "The ConsensusID of the active node; empty when there is none."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/peers:
    get:
      operationId: listPeers
      tags: [cluster]
      summary: "All members."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Peer"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/state:
    get:
      operationId: getNodeState
      tags: [cluster]
      summary: "The HA state of this node without secrets."
      parameters:
        - {name: lifecycle, in: query, schema: {type: boolean}, description: "Adds LifeCycle, the state of this node."}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/NodeState"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/fullstate:
    get:
      operationId: getClusterState
      tags: [cluster]
      summary: "The visible part of the replicated cluster state. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ClusterState"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/health:
    get:
      operationId: getMemberHealth
      tags: [cluster]
      summary: "How this member is: quorum, lag, links, disk, clock, certificates. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MemberHealth"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/verify:
    get:
      operationId: getDigests
      tags: [cluster]
      summary: "The digest of this node's log (of all entries up to index), and the hash of what it has applied, with its index. Asks for the claim system list."
      parameters: [{name: index, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Digests"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/roots:
    get:
      operationId: listRoots
      tags: [certificates]
      summary: "The trust roots of the cluster: number, fingerprint, dates, which one signs, who believes them. Never a key. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RootSummary"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/files:
    get:
      operationId: getFileStatus
      tags: [files]
      summary: "What each member has, lacks and has room for of the files, as this one knows it. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/FileStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: verifyOrAdoptFiles
      tags: [files]
      summary: "{Verb, Path}: this member reads its content now and repairs it (verify), or the active one gives names to files that somebody put into its folder (adopt). 409 with the reason. Superusers alone."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/FileCommand"}}}}
      responses:
        "202": {description: The work takes longer than 10 minutes and goes on., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/crashes:
    get:
      operationId: listCrashReports
      tags: [node]
      summary: "The last ten crash reports of this node, oldest first, as [{Name, Text}]. Superusers only."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/CrashReport"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/vip:
    get:
      operationId: getVipStatus
      tags: [cluster]
      summary: "The virtual address as this node sees it: holder, lease, guard, link, announcements, conflicts."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/VipStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby:
    get:
      operationId: getStandbyStatus
      tags: [cluster]
      summary: "The synchronous pair as this node sees it: roles, epochs, streams with their lag. Asks for the claim system list, but on a passive that waits for its first copy."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/StandbyStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/stream:
    get:
      operationId: streamLog
      tags: [backup]
      summary: "A websocket: the log in binary messages (content=log), or the objects that this user may list and their changes as JSON (content=objects)."
      parameters:
        - {name: content, in: query, schema: {type: string, enum: [log, objects]}}
        - {name: from, in: query, schema: {type: string}}
      responses:
        "101": {description: The stream begins.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/fence:
    post:
      operationId: fenceStandby
      tags: [internal]
      summary: "Between the nodes of a pair: which epoch this one knows, signed."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/contact:
    post:
      operationId: contactStandby
      tags: [internal]
      summary: "Between the nodes of a pair that never met: both prove that they were given the same token."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/introduction:
    get:
      operationId: getIntroduction
      tags: [cluster]
      summary: "The cluster's settings with their secrets; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ClusterState"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/failOverSafe:
    post:
      operationId: checkFailOverSafe
      tags: [cluster]
      summary: "Would a failover now lose nothing, files included? Waits up to waitFor, 50ms to 5s."
      parameters: [{name: waitFor, in: query, schema: {type: string}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: boolean}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/okToStop:
    get:
      operationId: checkStop
      tags: [cluster]
      summary: "May this member, or the one named by node, be stopped now? With the reasons against it."
      parameters: [{name: node, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/StopVerdict"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/okToDestroy:
    get:
      operationId: checkDestruction
      tags: [cluster]
      summary: "May this member, or the one named by node, be wiped now? With the reasons against it."
      parameters: [{name: node, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/StopVerdict"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll:
    post:
      operationId: enrollNode
      tags: [cluster]
      summary: "Found a cluster with this node, or join it to one."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NodeState"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/NodeState"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/ticket:
    post:
      operationId: createTicket
      tags: [cluster]
      summary: "A one-time ticket with which a server may join."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Lifetime"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Ticket"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/restart:
    post:
      operationId: restartNode
      tags: [node]
      summary: "End this node in order, for its service manager to start the installed program."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "202": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Restart"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/address:
    post:
      operationId: changeAddresses
      tags: [cluster]
      summary: "Change the virtual IPs: VirtAddr, ExtraVirtAddrs, Add or Remove."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AddressChange"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Addresses"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/init:
    post:
      operationId: initCluster
      tags: [cluster]
      summary: "Create a cluster on this node, with VirtAddrs or LoadBalancer."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InitRequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/join:
    post:
      operationId: joinCluster
      tags: [cluster]
      summary: "Join this node to the cluster of Token."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/JoinRequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/progress:
    post:
      operationId: getJoinProgress
      tags: [cluster]
      summary: "Report the progress of the join with Token."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/JoinQuery"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/joinTokens:
    get:
      operationId: listJoinTokens
      tags: [cluster]
      summary: "List the valid join tokens."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/JoinTokens"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createJoinToken
      tags: [cluster]
      summary: "Create a join token that is valid for Seconds."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Lifetime"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/JoinTokens"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/joinTokens/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    delete:
      operationId: revokeJoinToken
      tags: [cluster]
      summary: "Revoke a join token."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/JoinTokens"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/renumber:
    post:
      operationId: renumberMember
      tags: [cluster]
      summary: "Change the addresses of this member by Rules."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenumberRequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/SetupReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/priorities:
    get:
      operationId: getPriorities
      tags: [cluster]
      summary: "Show member priorities and the failback setting."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Priorities"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setPriorities
      tags: [cluster]
      summary: "Set the Priority of a Member, or Failback."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PriorityChange"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Priorities"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/leave:
    post:
      operationId: leaveCluster
      tags: [cluster]
      summary: "Have this member hand over and remove itself."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/RemovedMember"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/dissolve:
    post:
      operationId: dissolveCluster
      tags: [cluster]
      summary: "Make this node, the last member, one that stands alone."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/NodeState"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/backup:
    post:
      operationId: takeBackupTurn
      tags: [backup]
      summary: "Ask whether this node's backup timer is the one to act; with Made, tell that it has."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BackupReport"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/BackupTurn"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/position:
    get:
      operationId: getBackupPosition
      tags: [backup]
      summary: "Get the log index that a current backup must reach, and the secrets encrypted for the recovery key."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/BackupPosition"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/jobs:
    get:
      operationId: listBackupJobs
      tags: [backup]
      summary: "List the backups that the cluster expects."
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/BackupJob"}}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: forgetBackupJob
      tags: [backup]
      summary: "Stop expecting a backup. Superusers only."
      parameters: [{name: name, in: query, required: true, schema: {type: string}}]
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/report:
    post:
      operationId: reportBackup
      tags: [backup]
      summary: "Report a backup's success, or with Error its failure, and expect the next success within MaxAgeS."
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BackupJob"}}}
      responses:
        "200": {description: "Done, for a report with Member.", content: {application/json: {schema: {$ref: "#/components/schemas/BackupJob"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/validation:
    get:
      operationId: listDefects
      tags: [objects]
      summary: "List stored objects that break a newer validation rule, one page at a time. Superusers only."
      parameters: [{name: from, in: query, description: "Next of the previous page.", schema: {type: string}}]
      responses:
        "200": {description: "Defects (Model, Key, Message), Boot (What, Remedy: what keeps machines from booting) and Next, which is empty on the last page.", content: {application/json: {schema: {$ref: "#/components/schemas/Validation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/key:
    post:
      operationId: presetRecoveryKey
      tags: [backup]
      summary: "Set the public recovery key unless another one is set. For superusers and the node's built-in backup account."
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [PublicKey], properties: {PublicKey: {type: string}}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: setRecoveryKey
      tags: [backup]
      summary: "Set the public recovery key. Replacing a different key requires force."
      parameters: [{$ref: "#/components/parameters/force"}]
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [PublicKey], properties: {PublicKey: {type: string}}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/finishUpgrade:
    post:
      operationId: finishUpgrade
      tags: [cluster]
      summary: "Move the cluster's log to the newest format, once all members run the new version."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/LogFormat"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/transfer:
    post:
      operationId: transferRole
      tags: [cluster]
      summary: "Hand the active role to the best other member."
      parameters: [{name: why, in: query, description: "For the journal.", schema: {type: string, maxLength: 512}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/transfer/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    post:
      operationId: transferRoleTo
      tags: [cluster]
      summary: "Hand the active role to this member."
      parameters: [{name: why, in: query, description: "For the journal.", schema: {type: string, maxLength: 512}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/node/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    delete:
      operationId: removeMember
      tags: [cluster]
      summary: "Remove a member. Refused when the others could not go on or files could be lost, unless forced."
      parameters: [{$ref: "#/components/parameters/force"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/RemovedMember"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/rotate:
    post:
      operationId: rotateRoot
      tags: [certificates]
      summary: "Replace the trust root that signs. Now: earlier roots are believed no more; Tokens: every API token ends, and the API CA is replaced. Superusers alone."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RotationRequest"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Rotation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/prove:
    post:
      operationId: proveCluster
      tags: [internal]
      summary: "Between members while one joins."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/form:
    post:
      operationId: queryPeer
      tags: [internal]
      summary: "Between the hosts of --ha-peers, which prove that they have the shared secret."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/members:
    post:
      operationId: admitNode
      tags: [internal]
      summary: "Between members while one joins: who is there."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/member:
    post:
      operationId: callMember
      tags: [internal]
      summary: "Between members: a change of one's own record."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/trust:
    post:
      operationId: exchangeTrust
      tags: [internal]
      summary: "Between members: one that was away proves itself by its own key and is given the present roots."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/files/{id}:
    get:
      operationId: getMemberContent
      tags: [internal]
      summary: "Between members: content by its SHA-256."
      security: []
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {name: Range, in: header, schema: {type: string}, description: "bytes=N-"}
      responses:
        "200": {description: All of it., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The rest., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/files/in/{id}:
    get:
      operationId: getArrivingContent
      tags: [internal]
      summary: "Between members: an upload while it arrives."
      security: []
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {name: Range, in: header, schema: {type: string}, description: "bytes=N-"}
      responses:
        "200": {description: All of it., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The rest., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/content/{id}:
    get:
      operationId: getBackupContent
      tags: [backup]
      summary: "For holdfast backup run: content by its SHA-256. Asks for the right to system, action backup."
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {name: size, in: query, schema: {type: integer}, description: "Its bytes. Without it, only what this node holds."}
        - {name: Range, in: header, schema: {type: string}, description: "bytes=N-"}
      responses:
        "200": {description: All of it., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The rest., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/redeem:
    post:
      operationId: redeemToken
      tags: [internal]
      summary: "A joining server redeems its ticket or join token."
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}

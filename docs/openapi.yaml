openapi: 3.0.3
info:
  title: Holdfast API
  version: "3" # of the API (/api/v3), not of the release
  description: >-
    The Digital Rebar API as Holdfast serves it. Every GET also answers HEAD. Every refusal has the shape `Error`.
    Keys may hold slashes, which are not escaped. docs/reference/api/ explains what a table of routes cannot. A test holds this file against the server's table of routes.
servers:
  - url: https://127.0.0.1:8092
security:
  - basic: []
  - bearer: []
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
        Code: {type: integer, description: "The HTTP status."}
    Info:
      type: object
      properties:
        limits:
          type: object
          description: "What the node bounds, by name; the same on every node of a version."
          additionalProperties: {type: object, required: [value, unit], properties: {value: {type: integer}, unit: {type: string}}}
    Object: {type: object, description: "The fields of its kind; see GET indexes for what lists filter by."}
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
          value: {}
    Any: {description: "Any JSON."}
    EtcdStatus:
      type: object
      properties:
        Enabled: {type: boolean, description: "The member that responds serves etcd."}
        Port: {type: integer, description: "Its --etcd-port, or 0."}
        Revision: {type: integer}
        CompactedRevision: {type: integer}
        Keys: {type: integer}
        Leases: {type: integer}
        Bytes: {type: integer, description: "With history."}
        LiveBytes: {type: integer, description: "Without history."}
        Quota: {type: integer}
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
      properties:
        Faults: {$ref: "#/components/schemas/Faults"}
        Duties: {$ref: "#/components/schemas/Duties"}
        Unresponsive: {type: array, items: {type: string}}
        Settings: {type: array, items: {type: object, properties: {Option: {type: string}, Value: {type: string}}}}
        Members:
          type: array
          items: {type: object, properties: {Faults: {$ref: "#/components/schemas/Faults"}, Duties: {$ref: "#/components/schemas/Duties"}}}
    KeyWrite: {type: object, properties: {Revision: {type: integer}}}
    KeyTransaction:
      type: object
      additionalProperties: false
      properties:
        Conditions:
          type: array
          items:
            type: object
            required: [Key, Revision]
            properties: {Key: {type: string}, Revision: {type: integer, description: "0: the key must not exist."}}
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
        Revision: {type: integer}
        Reset: {type: boolean, description: "Keys is the whole state, not a set of changes."}
        Next: {type: string, description: "Present if there is another page."}
        Deleted: {type: array, items: {type: string}}
        Keys:
          type: array
          items:
            type: object
            properties:
              Key: {type: string}
              Revision: {type: integer}
              Value: {type: string, format: byte}
              Sealed: {type: boolean}
              TtlMs: {type: integer}
              Revoked: {type: boolean}
    Content:
      type: object
      properties:
        meta: {type: object}
        sections: {type: object, description: "prefix to key to object"}
    Actor:
      type: object
      properties:
        Name: {type: string}
        Parent: {type: string}
        State: {type: string, enum: [running, suspended, restarting, failed]}
        Messages: {type: integer, description: "Handled since it started."}
        PerSecond: {type: number, description: "Messages a second since an earlier look."}
        MeanNs: {type: integer, description: "Mean time per message, nanoseconds."}
        LongestNs: {type: integer}
        BusyNs: {type: integer}
        Mailbox: {type: integer, description: "Messages that wait."}
        MailboxHigh: {type: integer}
        Restarts: {type: integer}
        LastError: {type: string}
  parameters:
    prefix: {name: prefix, in: path, required: true, schema: {type: string}, description: "A kind of object, from GET objects."}
    key: {name: key, in: path, required: true, schema: {type: string}, description: "The key, or Index:value for a unique index."}
    name: {name: name, in: path, required: true, schema: {type: string}}
    path: {name: path, in: path, required: true, schema: {type: string}}
    command: {name: command, in: path, required: true, schema: {type: string}}
    consistency: {name: consistency, in: query, schema: {type: string, enum: [linear, local]}, description: "linear (default): proven current. local: what this node has applied."}
    strict: {name: strict, in: query, schema: {type: boolean}, description: "Refuse a template that does not parse, instead of storing it with a warning."}
    force: {name: force, in: query, schema: {type: boolean}, description: "Counts for the stage of a machine, moves in pools, the secret of secure params and the removal of a member."}
    idempotency: {name: Idempotency-Key, in: header, schema: {type: string, maxLength: 200}, description: "A repeat of the request with the same key gets the first answer and changes nothing, also after a failover; another request with a used key is refused with 422."}
    ifNoneMatch: {name: If-None-Match, in: header, schema: {type: string}, description: "ETags in quotes."}
    prefer: {name: Prefer, in: header, schema: {type: string}, description: "wait=<time>: hold the answer until the object differs from If-None-Match, at most 10 minutes."}
  responses:
    Error:
      description: Refused; the body says why.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
paths:
  /health/ready:
    get:
      summary: "Is this node serving? 503 while it is not."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /health/active:
    get:
      summary: "Is this node the active one, and does its lease run? 503 when not; for load balancers."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      summary: "Metrics as Prometheus text: process, consensus, virtual address (holdfast_vip_*), HTTP, objects, actors."
      responses:
        "200": {description: Done., content: {text/plain: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/info:
    get:
      summary: "What this node is: ids, ports, cluster, features, under vip how the virtual address stands, and on the active under License the entitlement (docs/operate/entitlements.md)."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Info"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/objects:
    get:
      summary: "The kinds of objects."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes:
    get:
      summary: "The indexes of every kind."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes/{prefix}:
    parameters: [{$ref: "#/components/parameters/prefix"}]
    get:
      summary: "The indexes of one kind."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/indexes/{prefix}/{index}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {name: index, in: path, required: true, schema: {type: string}}]
    get:
      summary: "One index; an empty one when there is none of that name."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}:
    parameters: [{$ref: "#/components/parameters/prefix"}]
    get:
      summary: "List objects; further query names are indexes or params, with values such as Ne(x), Re(x), In(a,b). For kinds with params every name that is no index is taken as a param; other kinds refuse it with 406. HEAD answers X-DRP-LIST-FILTER-COUNT."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: sort, in: query, schema: {type: string}}, {name: reverse, in: query, schema: {type: string}}, {name: offset, in: query, schema: {type: string}}, {name: limit, in: query, schema: {type: string}}, {name: slim, in: query, schema: {type: string}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Create an object. Jobs: 201 a new job, 202 the incomplete one goes on, 204 no task is left."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "202": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      summary: "One object with its ETag."
      parameters: [{$ref: "#/components/parameters/consistency"}, {$ref: "#/components/parameters/ifNoneMatch"}, {$ref: "#/components/parameters/prefer"}, {name: slim, in: query, schema: {type: string}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        "304": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: "Replace an object."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: "Change an object; 409 when a test fails."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {$ref: "#/components/parameters/strict"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Delete an object; the answer is what it was."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Object"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/params:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      summary: "The params of an object."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: aggregate, in: query, schema: {type: string}}, {name: decode, in: query, schema: {type: boolean}}, {name: params, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Replace all params."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: "Change the map of params."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/params/{param}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}, {name: param, in: path, required: true, schema: {type: string}}]
    get:
      summary: "One param; null when it is not set."
      parameters: [{$ref: "#/components/parameters/consistency"}, {name: aggregate, in: query, schema: {type: string}}, {name: decode, in: query, schema: {type: boolean}}, {name: compose, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Set a param."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Remove a param; the answer is what it was."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/actions:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      summary: "The actions of an object; for jobs their task list."
      parameters: [{name: os, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/actions/{command}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/command"}]
    get:
      summary: "One action."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Run an action."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/{prefix}/{key}/pubkey:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      summary: "The key that values of secure params are sealed for, in base64. Asks for the right updateSecure."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/param-secret:
    get:
      summary: "The secret that opens all secure params. Superuser."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: "Bring that secret back after a restore. Superuser."
      parameters: [{$ref: "#/components/parameters/force"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/whoami:
    post:
      summary: "The machine that fits a fingerprint and MAC addresses best."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools-active:
    get:
      summary: "The names of the pools that have an object or a machine."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/status:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      summary: "The machines of a pool, by their status."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/addMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Take free machines into the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}, {name: source-pool, in: query, schema: {type: string}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/removeMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Give free machines back to the parent pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/allocateMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Allocate free machines of the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/pools/{key}/releaseMachines:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Release allocated machines of the pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/approve:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Approve this machine's tasks, stages and profiles with the caller's permissions."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/grants:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      summary: "Who approved which assignments of this machine: Grants and Unapproved."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/releaseToPool:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Release this machine in its pool."
      parameters: [{$ref: "#/components/parameters/idempotency"}, {$ref: "#/components/parameters/force"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/signurl/files/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      summary: "A link to one of the files that needs no account: Path and Expires."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/signurl/isos/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      summary: "A link to one of the isos that needs no account: Path and Expires."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/events:
    get:
      summary: "Between members: a websocket with the events of the active node that are no changes of objects."
      security: []
      responses:
        "101": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /swagger.json:
    get:
      summary: "This document as JSON."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Render the body as a template for this machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      requestBody: {content: {application/octet-stream: {schema: {type: string}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/clusters/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/resource_brokers/{key}/render:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/templates/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      summary: "Render a template for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/tasks/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      summary: "Render a task's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}, {name: os, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/stages/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      summary: "Render a stage's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs/{key}/render/{machine}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: machine, in: path, required: true, schema: {type: string}}]
    get:
      summary: "Render a bootenv's templates for a machine."
      parameters: [{name: decode, in: query, description: "Real tokens and secure values instead of placeholders.", schema: {type: boolean}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/subnets/{key}/allocate:
    parameters: [{$ref: "#/components/parameters/key"}]
    post:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/subnets/{key}/release/{address}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: address, in: path, required: true, schema: {type: string}}]
    delete:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/bootenvs/{key}/purgeLocal:
    parameters: [{$ref: "#/components/parameters/key"}]
    delete:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/machines/{key}/pick/{agent}:
    parameters: [{$ref: "#/components/parameters/key"}, {name: agent, in: path, required: true, schema: {type: string}}]
    post:
      summary: "Provisioning: not in this server."
      responses:
        "501": {$ref: "#/components/responses/Error"}
  /api/v3/meta/{prefix}/{key}:
    parameters: [{$ref: "#/components/parameters/prefix"}, {$ref: "#/components/parameters/key"}]
    get:
      summary: "The Meta map of an object."
      parameters: [{$ref: "#/components/parameters/consistency"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: "Change the Meta map."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Patch"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs:
    delete:
      summary: "Delete jobs that ended, as jobsToKeep, failedJobsPurgedAfter and completeJobsPurgedAfter say, and those of machines that are gone for half an hour."
      parameters:
        - {name: keep, in: query, description: "Replaces jobsToKeep for this request.", schema: {type: integer}}
        - {name: all, in: query, description: "Continue for up to 5 s instead of stopping after 500 jobs.", schema: {type: boolean}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/log:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      summary: "The log of a job."
      parameters: [{name: offset, in: query, description: "Bytes to skip; a negative number counts from the end.", schema: {type: integer}}]
      responses:
        "200": {description: Done., content: {application/octet-stream: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: "Append to the log of a job: at most 1 MiB a request and 1 GiB a job, else 413; 128 MiB in all that is not a file yet, else 507. A repeat of the last PUT after a fail-over is appended once."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "202": {description: "To the proxy of drpcli's agent. The write is done once the body is complete.", content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/plugin_actions:
    parameters: [{$ref: "#/components/parameters/key"}]
    get:
      summary: "The actions of a job."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/jobs/{key}/plugin_actions/{command}:
    parameters: [{$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/command"}]
    get:
      summary: "One action of a job."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Run an action of a job."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/machines/{id}/token:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      summary: "A token for the machine itself."
      parameters: [{name: ttl, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users/{id}/token:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      summary: "A token for a user, perhaps narrowed."
      parameters: [{name: ttl, in: query, schema: {type: string}}, {name: scope, in: query, schema: {type: string}}, {name: action, in: query, schema: {type: string}}, {name: specific, in: query, schema: {type: string}}, {name: roles, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/users/{id}/password:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    put:
      summary: "Set a password of 4 to 1,024 bytes; tokens given out before die."
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/prefs:
    get:
      summary: "The preferences without secrets."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Change some preferences; the answer is all of them."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contents:
    get:
      summary: "Summaries of the content packs."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Add a content pack."
      parameters: [{name: replaceWritable, in: query, schema: {type: string}}, {$ref: "#/components/parameters/strict"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/contents/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      summary: "One content pack; BackingStore is the live writable data, as far as the asker may get it."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: "Replace a content pack."
      parameters: [{name: replaceWritable, in: query, schema: {type: string}}, {$ref: "#/components/parameters/strict"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Content"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Remove a content pack and its objects."
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/files:
    get:
      summary: "Names in a directory, sorted; directories end in a slash."
      parameters: [{name: path, in: query, schema: {type: string}}, {name: all, in: query, schema: {type: string}}, {name: details, in: query, description: "Objects with Name, Size and ModifiedMs instead of names.", schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/files/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      summary: "The bytes of a file, from the member that is asked; one range, conditions."
      parameters: [{name: consistency, in: query, schema: {type: string}}]
      responses:
        "200": {description: The whole., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The range., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: The client has it.}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Store a file, whole or not at all; or name content again (from, move); or unpack an archive beside it (explode)."
      parameters: [{name: from, in: query, schema: {type: string}}, {name: move, in: query, schema: {type: string}}, {name: directory, in: query, schema: {type: string}}, {name: explode, in: query, schema: {type: string}}]
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Remove a file or an empty directory; with recursive, a directory and its contents."
      parameters: [{name: recursive, in: query, schema: {type: string}}]
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/kv:
    get:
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
      summary: "Apply all changes if all conditions hold; otherwise 412."
      parameters:
        - {$ref: "#/components/parameters/idempotency"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/KeyTransaction"}}}}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/kv/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      summary: "Read a key. The ETag is its revision."
      parameters:
        - {$ref: "#/components/parameters/consistency"}
        - {$ref: "#/components/parameters/ifNoneMatch"}
      responses:
        "200": {description: The value., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: Not modified.}
        default: {$ref: "#/components/responses/Error"}
    put:
      summary: "Create or replace a key."
      parameters:
        - {name: ttl, in: query, schema: {type: string}, description: "A lifetime from 1s to 365d."}
        - {name: sealed, in: query, schema: {type: boolean}, description: "Encrypt the value."}
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
        - {name: If-None-Match, in: header, schema: {type: string}, description: "*: only if the key does not exist."}
        - {$ref: "#/components/parameters/idempotency"}
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Renew or revoke a key that has a lifetime."
      parameters:
        - {name: renew, in: query, schema: {type: boolean}, description: "Restart the lifetime. Needs If-Match."}
        - {name: revoke, in: query, schema: {type: boolean}, description: "Refuse further renewals."}
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Delete a key."
      parameters:
        - {name: If-Match, in: header, schema: {type: string}, description: "The ETag of the key."}
        - {$ref: "#/components/parameters/idempotency"}
      responses:
        "200": {description: The write is durable., content: {application/json: {schema: {$ref: "#/components/schemas/KeyWrite"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/etcd:
    get:
      summary: "Describe the etcd keyspace."
      parameters:
        - {$ref: "#/components/parameters/consistency"}
      responses:
        "200": {description: The keyspace., content: {application/json: {schema: {$ref: "#/components/schemas/EtcdStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/etcd/import:
    post:
      summary: "One step of an import into the empty etcd keyspace, for superusers. Every step may be repeated."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/EtcdImport"}}}}
      responses:
        "200": {description: The step is durable., content: {application/json: {schema: {$ref: "#/components/schemas/EtcdStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/isos:
    get:
      summary: "Names in a directory, sorted; directories end in a slash."
      parameters: [{name: path, in: query, schema: {type: string}}, {name: all, in: query, schema: {type: string}}, {name: details, in: query, description: "Objects with Name, Size and ModifiedMs instead of names.", schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/isos/{path}:
    parameters: [{$ref: "#/components/parameters/path"}]
    get:
      summary: "The bytes of an ISO, from the member that is asked; one range, conditions."
      parameters: [{name: consistency, in: query, schema: {type: string}}]
      responses:
        "200": {description: The whole., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "206": {description: The range., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        "304": {description: The client has it.}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Store an ISO, whole or not at all; or name content again (from, move); or unpack an archive beside it (explode)."
      parameters: [{name: from, in: query, schema: {type: string}}, {name: move, in: query, schema: {type: string}}, {name: directory, in: query, schema: {type: string}}, {name: explode, in: query, schema: {type: string}}]
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Remove an ISO or an empty directory; with recursive, a directory and its contents."
      parameters: [{name: recursive, in: query, schema: {type: string}}]
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      summary: "How far an upload is at this member; HEAD is enough."
      responses:
        "204": {description: Upload-Offset and Upload-Complete tell it.}
        default: {$ref: "#/components/responses/Error"}
    patch:
      summary: "Go on with an upload, at any member. Needs Upload-Offset and Upload-Complete; a wrong offset is answered 409 with the right one. The explode of the first request still applies."
      parameters: [{name: explode, in: query, schema: {type: string}}]
      requestBody: {content: {application/partial-upload: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: The file has its name., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "204": {description: A part arrived.}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Give an upload up."
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/{id}/copies:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      summary: "How many members keep up with an upload that this member takes at this moment."
      responses:
        "200": {description: Holders and Members., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/uploads/commit:
    post:
      summary: "For members alone: give names to content that a majority holds."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "201": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers:
    get:
      summary: "The programs that are kept; none is run."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      summary: "One provider; it offers nothing, since it is not run."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Keep the program of a provider."
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "201": {description: It has its name., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      summary: "Remove a provider."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/plugin_providers/{name}/binary:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      summary: "The program of a provider."
      responses:
        "200": {description: Done., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/interfaces:
    get:
      summary: "The network interfaces of the active node; with consistency=local of the node asked."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/interfaces/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      summary: "One network interface."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/events:
    post:
      summary: "Publish an event of a type that the server does not use; Principal is who posts it."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/ws:
    get:
      summary: "The websocket of events: send `register type.action.key` or `deregister …`; each is acknowledged by one event of Type websocket. The credential may also stand in the query."
      parameters: [{name: token, in: query, schema: {type: string}}]
      responses:
        "101": {description: Switching to the websocket.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/logs:
    get:
      summary: "The last lines of this node's log."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors:
    get:
      summary: "The live tree of actors of this node."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/inspection:
    get:
      summary: "The state, queue and tasks of each actor of this node, as `inspection` in console.schema.json. Needs a superuser."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      summary: "One actor."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Actor"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actors/{name}/{verb}:
    parameters: [{$ref: "#/components/parameters/name"}, {name: verb, in: path, required: true, schema: {type: string}}]
    post:
      summary: "kill, stall, suspend, resume or revive an actor; superusers alone. A suspended one goes on by itself after 60 s."
      parameters:
        - {name: member, in: query, description: "Name or ConsensusID of the member that is meant; without it, the one that is asked.", schema: {type: string}}
        - {name: why, in: query, description: "For the journal.", schema: {type: string, maxLength: 512}}
        - {name: force, in: query, description: "Also when nothing would be written meanwhile.", schema: {type: boolean}}
      responses:
        "200": {description: "Done: Member, Name, Actor, Verb, Text.", content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/console:
    get:
      summary: "The console's stream, a websocket whose lines docs/console.schema.json describes. It needs no majority."
      responses:
        "101": {description: Upgraded.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/console/probe:
    post:
      summary: "Commits a transaction that changes nothing, to be traced; superusers alone."
      responses:
        "200": {description: "Done: Index.", content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/drain:
    post:
      summary: "The member that is asked is no candidate for the active role for `Seconds` (at most 86400; 0 ends it), and hands the role over when another one can take it; superusers alone. With `UntilRestart`, a restart ends the drain."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actions:
    get:
      summary: "The server itself has no actions: an empty list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/actions/{command}:
    parameters: [{$ref: "#/components/parameters/command"}]
    get:
      summary: "404: there are none."
      responses:
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "404: there are none."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/upgrade:
    post:
      summary: "501: members are upgraded with their packages."
      requestBody: {content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert:
    get:
      summary: "Certificate and key of the API: those of the cluster, or of a node that is in none; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Replace them for new connections, in a cluster on all members at once. 422 with the reason when they do not fit; then nothing changes."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/public:
    get:
      summary: "This node's and the cluster's API certificates as PEM, without keys."
      security: []
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/cert/names:
    get:
      summary: "The names added to the generated certificate, and its fingerprint; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Takes the lists Add and Remove, and responds once the new certificate is served. 409 if the certificate was supplied."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/static/cert:
    get:
      summary: "Certificate and key of the API: those of the cluster, or of a node that is in none; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Replace them for new connections, in a cluster on all members at once. 422 with the reason when they do not fit; then nothing changes."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/active:
    post:
      summary: "Manual switch of roles in synchronous replication."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/passive:
    post:
      summary: "Hand over: in synchronous replication, or from the active member of a cluster."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/id:
    get:
      summary: "The ConsensusID of this node."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/leader:
    get:
      summary: "The ConsensusID of the leader."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/active:
    get:
      summary: "The ConsensusID of the active node; empty when there is none."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/peers:
    get:
      summary: "All members."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/state:
    get:
      summary: "The HA state of this node without secrets."
      parameters:
        - {name: lifecycle, in: query, schema: {type: boolean}, description: "Adds LifeCycle, the state of this node."}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/fullstate:
    get:
      summary: "The visible part of the replicated cluster state. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/health:
    get:
      summary: "How this member is: quorum, lag, links, disk, clock, certificates. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/MemberHealth"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/verify:
    get:
      summary: "The digest of this node's log (of all entries up to index), and the hash of what it has applied, with its index. Asks for the claim system list."
      parameters: [{name: index, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/roots:
    get:
      summary: "The trust roots of the cluster: number, fingerprint, dates, which one signs, who believes them. Never a key. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/files:
    get:
      summary: "What each member has, lacks and has room for of the files, as this one knows it. Asks for the claim system list."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "{Verb, Path}: this member reads its content now and repairs it (verify), or the active one gives names to files that somebody put into its folder (adopt). 409 with the reason. Superusers alone."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "202": {description: The work takes longer than 10 minutes and goes on., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "204": {description: Done.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/crashes:
    get:
      summary: "The last ten crash reports of this node, oldest first, as [{Name, Text}]. Superusers only."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/vip:
    get:
      summary: "The virtual address as this node sees it: holder, lease, guard, link, announcements, conflicts."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby:
    get:
      summary: "The synchronous pair as this node sees it: roles, epochs, streams with their lag. Asks for the claim system list, but on a passive that waits for its first copy."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/stream:
    get:
      summary: "A websocket: the log in binary messages (content=log), or the objects that this user may list and their changes as JSON (content=objects)."
      parameters:
        - {name: content, in: query, schema: {type: string, enum: [log, objects]}}
        - {name: from, in: query, schema: {type: string}}
      responses:
        "101": {description: The stream begins.}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/fence:
    post:
      summary: "Between the nodes of a pair: which epoch this one knows, signed."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/standby/contact:
    post:
      summary: "Between the nodes of a pair that never met: both prove that they were given the same token."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/introduction:
    get:
      summary: "The cluster's settings with their secrets; superusers alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/failOverSafe:
    post:
      summary: "Would a failover now lose nothing, files included? Waits up to waitFor, 50ms to 5s."
      parameters: [{name: waitFor, in: query, schema: {type: string}}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll:
    post:
      summary: "Found a cluster with this node, or join it to one."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/ticket:
    post:
      summary: "A one-time ticket with which a server may join."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/restart:
    post:
      summary: "End this node in order, for its service manager to start the installed program."
      responses:
        "202": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/address:
    post:
      summary: "Change the virtual IPs: VirtAddr, ExtraVirtAddrs, Add or Remove."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/init:
    post:
      summary: "Create a cluster on this node, with VirtAddrs or LoadBalancer."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/join:
    post:
      summary: "Join this node to the cluster of Token."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/enroll/progress:
    post:
      summary: "Report the progress of the join with Token."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/joinTokens:
    get:
      summary: "List the valid join tokens."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Create a join token that is valid for Seconds."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/joinTokens/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    delete:
      summary: "Revoke a join token."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/renumber:
    post:
      summary: "Change the addresses of this member by Rules."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        "202": {description: In progress., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/priorities:
    get:
      summary: "Show member priorities and the failback setting."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      summary: "Set the Priority of a Member, or Failback."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/leave:
    post:
      summary: "Have this member hand over and remove itself."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/dissolve:
    post:
      summary: "Make this node, the last member, one that stands alone."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/backup:
    post:
      summary: "Ask whether this node's backup timer is the one to act; with Made, tell that it has."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/position:
    get:
      summary: "Get the log index that a current backup must reach, and the secrets encrypted for the recovery key."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/validation:
    get:
      summary: "List stored objects that break a newer validation rule, one page at a time. Superusers only."
      parameters: [{name: from, in: query, description: "Next of the previous page.", schema: {type: string}}]
      responses:
        "200": {description: "Defects (Model, Key, Message), Boot (What, Remedy: what keeps machines from booting) and Next, which is empty on the last page.", content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/backup/key:
    put:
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
      summary: "Move the cluster's log to the newest format, once all members run the new version."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/transfer:
    post:
      summary: "Hand the active role to the best other member."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/transfer/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    post:
      summary: "Hand the active role to this member."
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/node/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    delete:
      summary: "Remove a member. Refused when the others could not go on or files could be lost, unless forced."
      parameters: [{$ref: "#/components/parameters/force"}]
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/rotate:
    post:
      summary: "Replace the trust root that signs. Now: earlier roots are believed no more; Tokens: every API token ends. Superusers alone."
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/prove:
    post:
      summary: "Between members while one joins."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/members:
    post:
      summary: "Between members while one joins: who is there."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/member:
    post:
      summary: "Between members: a change of one's own record."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/trust:
    post:
      summary: "Between members: one that was away proves itself by its own key and is given the present roots."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v3/system/consensus/files/{id}:
    get:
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
      summary: "A joining server redeems its ticket or join token."
      security: []
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Any"}}}}
        default: {$ref: "#/components/responses/Error"}

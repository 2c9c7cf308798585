-- Runs on the backend's side of a processor.
local state = "aether.processor"

-- With CONTINUE_AND_REPLACE, Envoy exempts the method from the mutation rules.
function envoy_on_request(handle)
  local metadata = handle:streamInfo():dynamicMetadata()
  handle:headers():replace(":method", metadata:get(state).method)
  metadata:set(state, "forwarded", true)
end

-- The processor gets no data of an upgrade, but a backend that ignores the upgrade would read it as the body.
function envoy_on_request(handle)
  local length = handle:headers():get("content-length")
  if length and length ~= "0" then
    handle:respond({[":status"] = "400"}, "An upgrade cannot have a body.\n")
  end
end

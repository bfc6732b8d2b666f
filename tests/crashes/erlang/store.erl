%% SPDX-License-Identifier: Apache-2.0
%% Sets over HTTP, in a log with snapshots. The store has a supervisor of its
%% own, so the daemon outlives it, and then answers 503.
%%
%% With BUG=gap, a snapshot does not record its index. The next recovery finds a
%% gap between it and the log.
-module(store).
-export([main/0, init/1, handle_continue/2, handle_call/3, handle_cast/2]).

-define(SNAPSHOT_EVERY, 10).

main() ->
    {ok, Supervisor} = supervisor:start_link(?MODULE, supervisor),
    unlink(Supervisor),
    {ok, Listener} = gen_tcp:listen(8080, [binary, {packet, http_bin}, {active, false},
                                           {reuseaddr, true}, {backlog, 128}]),
    accept(Listener).

init(supervisor) ->
    Start = {gen_server, start_link, [{local, store}, ?MODULE, store, []]},
    {ok, {#{intensity => 2, period => 600}, [#{id => store, start => Start}]}};
init(store) ->
    {ok, none, {continue, recover}}.

%% ---- the store ----

handle_continue(recover, none) ->
    [{Snapshot, Saved}] = read("snapshot", [{0, []}]),
    [First | Entries] = read("log", [1]),
    First =< Snapshot + 1 orelse
        exit({corrupt_log, gap_between_snapshot_and_log_range, {Snapshot, First}}),
    filelib:is_file("log") orelse replace("log", First),
    {noreply, {First + length(Entries) - 1, lists:usort(Saved ++ Entries)}}.

handle_call({read, Key}, _, {_, All} = State) ->
    {reply, [Value || {Own, Value} <- All, Own =:= Key], State};
handle_call({add, Entry}, _, {Index, All}) ->
    write("log", Entry, [append]),
    State = {Index + 1, ordsets:add_element(Entry, All)},
    (Index + 1) rem ?SNAPSHOT_EVERY =:= 0 andalso take_snapshot(State),
    {reply, [], State}.

handle_cast(_, State) ->
    {noreply, State}.

take_snapshot({Index, All}) ->
    replace("snapshot", {case os:getenv("BUG") of "gap" -> 0; _ -> Index end, All}),
    replace("log", Index + 1).

read(File, Default) ->
    case file:consult(File) of
        {ok, Terms} -> Terms;
        {error, enoent} -> Default
    end.

write(File, Term, Modes) ->
    ok = file:write_file(File, io_lib:format("~w.~n", [Term]), Modes).

replace(File, Term) ->
    write("draft", Term, []),
    ok = file:rename("draft", File).

%% ---- HTTP ----

accept(Listener) ->
    {ok, Socket} = gen_tcp:accept(Listener),
    spawn(fun() -> serve(Socket, none) end),
    accept(Listener).

serve(Socket, Path) ->
    case gen_tcp:recv(Socket, 0) of
        {ok, {http_request, _, {abs_path, Next}, _}} -> serve(Socket, Next);
        {ok, {http_header, _, _, _, _}} -> serve(Socket, Path);
        {ok, http_eoh} ->
            {Status, Body} = route(string:lexemes(Path, "/")),
            gen_tcp:send(Socket, io_lib:format("HTTP/1.1 ~b X\r\nContent-Length: ~b\r\n\r\n~s",
                                               [Status, iolist_size(Body), Body])),
            serve(Socket, none);
        _ -> gen_tcp:close(Socket)
    end.

route([<<"add">>, Key, Value]) -> ask({add, {Key, binary_to_integer(Value)}});
route([<<"read">>, Key]) -> ask({read, Key});
route([<<"status">>]) -> ask({read, none}).

ask(Request) ->
    try gen_server:call(store, Request, infinity) of
        Values -> {200, io_lib:format("{\"value\": ~w}", [Values])}
    catch exit:_ -> {503, "{\"error\": \"noproc\"}"}
    end.
